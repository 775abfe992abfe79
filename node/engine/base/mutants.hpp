// SPDX-License-Identifier: Apache-2.0
// Faults that can be planted in the engine (overlay/base/mutant.hpp). The simulator's programs must find
// them.
#pragma once

#include "overlay/base/mutant.hpp"

namespace boato::mutant {

inline constexpr int last_of_range_gets_no_receipt = 2101;
inline constexpr int history_starts_late = 2102;
inline constexpr int pause_repeats_event = 2103;
inline constexpr int one_replica_answers_for_key = 2104;
inline constexpr int last_partition_forgotten = 2105;
inline constexpr int old_events_pass_the_gate = 2106;

}  // namespace boato::mutant
