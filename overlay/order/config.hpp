// SPDX-License-Identifier: Apache-2.0
// The limits and times of the delivery queues.
#pragma once

#include <boato/types.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace boato {

struct FifoConfig {
  Duration gap_wait = std::chrono::milliseconds{200};  // unreliable topics only
  Duration cause_wait = std::chrono::seconds{2};       // between two searches for a missing cause
};

struct TotalConfig {
  Duration ask_after =
      std::chrono::milliseconds{100};  // payload that is numbered and not here is asked for then
  // The least wait for a number that no record names, while later ones are known. The wait for the first
  // number is shorter, because the beginning of a topic has often expired.
  Duration hole_at_first = std::chrono::seconds{5};
  Duration hole_wait = std::chrono::seconds{60};
  // A request for the newest number is repeated after this time, which doubles up to the maximum.
  Duration ask_voter_after = std::chrono::seconds{1};
  Duration ask_voter_after_max = std::chrono::seconds{30};
  std::size_t runs_max = 262'144;  // x 48 B; beyond it the oldest numbers are given up
  std::size_t refused_max = 4096;  // x 48 B; events beyond are let go with the next number of their stream
  // Payload that had come, or was our own, and has left the cache before its turn.
  Duration recall_after = std::chrono::milliseconds{400};  // a question without an answer is asked again ...
  unsigned recalls_max = 5;                                // ... so often before the LossJudge is asked
  std::uint64_t recall_events = 4096;                      // by one question
};

}  // namespace boato
