// SPDX-License-Identifier: Apache-2.0
// Says in words what held-back events wait for.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace boato {

// The arguments are those of WaitingInfo. `event` is empty if the awaited event is not known.
[[nodiscard]] inline std::string awaited_words(std::string_view why, std::string event,
                                               std::uint64_t number) {
  const std::string due = "sequence number " + std::to_string(number);
  if (event.empty()) event = "an unknown event";
  if (why == "cause") return event + ", a causal predecessor";
  if (why == "payload") return event + ", which has " + due;
  if (why == "number") return "a sequence number; " + due + " is next";
  if (why == "quorum") return "a quorum of replicas to store or order it";
  return event + " from the same publisher";
}

}  // namespace boato
