// SPDX-License-Identifier: Apache-2.0
// Faults that can be planted in the queue rules (overlay/base/mutant.hpp).
#pragma once

#include "overlay/base/mutant.hpp"

namespace boato::mutant {

inline constexpr int expired_lease_stays_valid = 1801;
inline constexpr int trimming_ignores_forwards = 1802;
inline constexpr int snapshot_omits_returned = 1803;
inline constexpr int forward_is_taken_twice = 1804;
inline constexpr int stale_expiry_counts = 1805;
inline constexpr int busy_key_is_leased = 1806;
inline constexpr int new_keeper_repeats_leases = 1807;

}  // namespace boato::mutant
