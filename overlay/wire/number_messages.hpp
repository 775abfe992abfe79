// SPDX-License-Identifier: Apache-2.0
// Messages with which a filtering member polls a voter for sequence numbers.
#pragma once

#include "overlay/wire/roster_messages.hpp"

namespace boato::wire {

// `frontiers` has the format of HAVE, and lists the sender's streams of the order channel.
// Receiver: send NUMBERS when this sequence number has been announced. A later request replaces this one.
struct NumbersAsk {
  static constexpr Kind kind = Kind::numbers_ask;
  TopicTag topic;
  std::uint64_t generation = 0, number = 0;
  Bytes frontiers;
  static constexpr auto fields =
      Fields<&NumbersAsk::topic, &NumbersAsk::generation, &NumbersAsk::number, &NumbersAsk::frontiers>{};
};

// Body: merged runs (order/merged_runs.hpp). `covered` has the format of HAVE, and names the announcements
// that they replace. The generation and the number are the newest that the sender has seen announced.
struct Numbers {
  static constexpr Kind kind = Kind::numbers;
  TopicTag topic;
  std::uint64_t generation = 0, number = 0;
  Bytes covered;
  static constexpr auto fields =
      Fields<&Numbers::topic, &Numbers::generation, &Numbers::number, &Numbers::covered>{};
};

}  // namespace boato::wire
