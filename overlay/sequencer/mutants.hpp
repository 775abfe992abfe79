// SPDX-License-Identifier: Apache-2.0
// Numbers of the mutants in overlay/sequencer (see overlay/base/mutant.hpp). Each name states the fault.
#pragma once

#include "overlay/base/mutant.hpp"

namespace boato::mutant {

inline constexpr int entries_of_older_log_accepted = 501;
inline constexpr int older_epoch_committed_by_count = 504;
inline constexpr int leader_writes_after_grant = 505;
inline constexpr int token_accepted_after_restart = 506;
inline constexpr int promise_forgotten = 507;
inline constexpr int vote_for_shorter_log = 508;
inline constexpr int uncommitted_runs_exposed = 509;
inline constexpr int token_accepted_without_log = 510;
inline constexpr int new_incarnation_counts_as_old = 511;
inline constexpr int log_of_older_epoch_acknowledged = 512;
inline constexpr int majority_creates_log = 513;
inline constexpr int entries_acknowledged_before_sync = 514;
inline constexpr int promise_sent_before_sync = 515;
inline constexpr int no_snapshot_for_evicted_payload = 517;
inline constexpr int silent_voter_counts_as_up_to_date = 518;
inline constexpr int followers_do_not_inform_each_other = 519;
inline constexpr int late_entries_count_as_fork = 521;
inline constexpr int next_configuration_decides_alone = 530;
inline constexpr int former_configuration_decides_alone = 531;
inline constexpr int absent_newcomer_gets_slot = 532;
inline constexpr int paused_leader_changes_voters_at_once = 533;

}  // namespace boato::mutant
