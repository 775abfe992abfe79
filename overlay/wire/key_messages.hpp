// SPDX-License-Identifier: Apache-2.0
// The messages with which a peer reads one key of a compacted topic. Each is the body of a DIRECT message to
// Service::keys.
#pragma once

#include "overlay/wire/codec.hpp"

#include <cstdint>

namespace boato::wire {

// The body is the key. Receiver: answer when the index has every event that the voter's log has now.
struct KeyQuery {
  static constexpr Kind kind{120};
  std::uint64_t query = 0;
  std::uint64_t configuration = 0;  // The sender counts a quorum of these replicas.
  static constexpr auto fields = Fields<&KeyQuery::query, &KeyQuery::configuration>{};
};

// The body is the key's newest event, in the format of a batch. It is empty if the key has none.
struct KeyAnswer {
  static constexpr Kind kind{121};
  std::uint64_t query = 0;
  bool is_known = false;  // False: this replica cannot tell, and the other fields are empty.
  std::uint64_t generation = 0, position = 0;  // The answer holds at this sequence number.
  std::uint64_t number = 0;
  PeerId publisher{};
  std::uint64_t incarnation = 0, seq = 0;
  static constexpr auto fields =
      Fields<&KeyAnswer::query, &KeyAnswer::is_known, &KeyAnswer::generation, &KeyAnswer::position,
             &KeyAnswer::number, &KeyAnswer::publisher, &KeyAnswer::incarnation, &KeyAnswer::seq>{};
};

}  // namespace boato::wire
