// SPDX-License-Identifier: Apache-2.0
// Messages with which a returning subscriber checks that another member was present in its absence.
// Releases before 0.5.0 skip them.
#pragma once

#include "overlay/wire/fields.hpp"
#include "overlay/wire/kind.hpp"

#include <cstdint>

namespace boato::wire {

inline constexpr std::size_t witnessed_streams_max = 320;

// The sender has been out of touch for `since_ms`, and the processes with these streams have ended meanwhile.
// Receiver: answer WITNESS_ANSWER if you have been in touch with all of them, and have missed nothing.
struct WitnessQuery {
  static constexpr Kind kind = Kind::witness_query;
  TopicTag topic;
  std::uint64_t number = 0;
  std::uint64_t since_ms = 0;
  List<StreamTag, witnessed_streams_max> ended;
  static constexpr auto fields =
      Fields<&WitnessQuery::topic, &WitnessQuery::number, &WitnessQuery::since_ms, &WitnessQuery::ended>{};
};

struct WitnessAnswer {
  static constexpr Kind kind = Kind::witness_answer;
  TopicTag topic;
  std::uint64_t number = 0;  // as in the query
  static constexpr auto fields = Fields<&WitnessAnswer::topic, &WitnessAnswer::number>{};
};

}  // namespace boato::wire
