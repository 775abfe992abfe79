// SPDX-License-Identifier: Apache-2.0
// Numbers of the mutants in overlay/roster (see overlay/base/mutant.hpp). Each name states the fault.
#pragma once

#include "overlay/base/mutant.hpp"

namespace boato::mutant {

inline constexpr int link_does_not_defer_accusation = 144;
inline constexpr int roster_broadcast_skips_last_part = 145;
inline constexpr int accused_does_not_refute = 146;
inline constexpr int refutation_repeats_accused_entry = 148;
inline constexpr int suspicion_never_expires = 149;
inline constexpr int lone_accusation_not_repeated = 152;
inline constexpr int mass_failure_not_detected = 153;
inline constexpr int change_triggers_no_comparison = 154;
inline constexpr int joiner_drops_unknown_contacts = 156;
inline constexpr int churn_burst_not_aggregated = 157;
inline constexpr int accusations_not_aggregated = 158;

}  // namespace boato::mutant
