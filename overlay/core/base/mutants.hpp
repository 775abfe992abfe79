// SPDX-License-Identifier: Apache-2.0
// Numbers of the mutants in overlay/core (see overlay/base/mutant.hpp). Each name states the fault.
#pragma once

#include "overlay/base/mutant.hpp"

namespace boato::mutant {

inline constexpr int domain_topics_ordered_separately = 130;
inline constexpr int wider_interest_announced_late = 228;
inline constexpr int lost_disk_counts_as_caught_up = 417;
inline constexpr int joiner_starts_late = 554;
inline constexpr int receipt_names_next_number = 556;
inline constexpr int new_leader_does_not_repeat = 558;
inline constexpr int voter_ignores_its_journal = 559;
inline constexpr int new_voters_use_new_channel = 560;
inline constexpr int uniform_member_does_not_ask = 563;
inline constexpr int early_numbers_forgotten = 564;
inline constexpr int central_leader_does_not_forward = 565;
inline constexpr int restarted_voter_starts_at_one = 568;
inline constexpr int history_ends_at_stored_announcements = 569;

}  // namespace boato::mutant
