// SPDX-License-Identifier: Apache-2.0
// Numbers of the mutants in overlay/multicast (see overlay/base/mutant.hpp). Each name states the fault.
#pragma once

#include "overlay/base/mutant.hpp"

namespace boato::mutant {

inline constexpr int signatures_not_checked = 206;
inline constexpr int duplicates_delivered = 207;
inline constexpr int duplicate_not_forwarded = 208;
inline constexpr int pulls_not_answered = 209;
inline constexpr int large_batch_not_announced = 214;
inline constexpr int publisher_hides_eviction = 215;
inline constexpr int skip_of_outdated_filter_accepted = 227;
inline constexpr int orphans_not_forwarded = 229;
inline constexpr int unsent_events_count_as_filtered = 230;
inline constexpr int vouches_for_missing_events = 231;
inline constexpr int refused_anycast_not_reported = 242;
inline constexpr int unacknowledged_not_retransmitted = 243;
inline constexpr int newcomer_serves_start_positions = 244;
inline constexpr int events_before_subscription_lost = 245;
inline constexpr int vouch_does_not_acknowledge = 246;
inline constexpr int start_ignores_causes = 249;
inline constexpr int batches_not_divisible = 250;
inline constexpr int vouch_ignores_store = 253;
inline constexpr int orphans_not_offered = 254;
inline constexpr int pull_ignores_store = 406;
inline constexpr int central_publisher_sends_to_all = 566;

}  // namespace boato::mutant
