// SPDX-License-Identifier: Apache-2.0
#include "overlay/sequencer/leader_monitor.hpp"

#include <algorithm>

namespace boato::sequencer {

// The timeout includes the round trip. A voter that gave up sooner would never see an answer.
Duration LeaderMonitor::timeout() const { return config_.suspect_after + 2 * slots_.longest_round_trip(); }

// The timeout doubles with each failure, up to 32 times its base, because the other voters' disks may be
// slow.
Duration LeaderMonitor::timeout_after(unsigned failures) const {
  return timeout() * (1 << std::min(failures, 5U));
}

bool LeaderMonitor::suspects_leader(Time now) const {
  const Slot leader = epoch_.leader();
  if (leader == wire::no_holder) return now >= candidate_until_;
  if (leader == slots_.own()) return !epoch_.is_leader() && epoch_.role() != VoterRole::transferring;
  if (!slots_.link(leader)) return true;
  // There are no heartbeats, so silence counts only while this voter waits for something.
  return timer_.is_waiting() &&
         now - std::max(timer_.waiting_since(), progress_[leader].heard_at) >= timeout();
}

// Voters campaign in the order of their slots, beginning after the former leader, so that one is first.
Duration LeaderMonitor::campaign_delay() const {
  if (!slots_.is_voter()) return Duration{0};
  const Slot first = epoch_.leader() == wire::no_holder ? 0 : epoch_.leader() + 1U;
  Duration::rep rank = 0;
  for (Slot slot = first; slot % places_max != slots_.own(); ++slot)
    rank += slots_.peer(slot % places_max) ? 1 : 0;
  return config_.stagger * rank;
}

Time LeaderMonitor::start_candidacy(Time now) { return now + timeout_after(candidacies_++); }

void LeaderMonitor::expire_probe(Time now) {
  if (is_probing() && now - probing_since_ > 2 * timeout()) stop_probing();
}

Duration LeaderMonitor::quorum_timeout() const { return 2 * timeout_after(resignations_); }

}  // namespace boato::sequencer
