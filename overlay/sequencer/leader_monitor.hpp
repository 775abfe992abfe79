// SPDX-License-Identifier: Apache-2.0
// Decides when this voter wants another leader, and how long it waits for a candidate or a quorum. Only
// liveness depends on these rules. Safety needs no clocks.
#pragma once

#include "overlay/sequencer/epoch_state.hpp"
#include "overlay/sequencer/progress_tracker.hpp"
#include "overlay/sequencer/voter_slots.hpp"
#include "overlay/sequencer/voter_timer.hpp"

namespace boato::sequencer {

class LeaderMonitor {
 public:
  LeaderMonitor(const SequencerConfig& config, const VoterTimer& timer, const VoterSlots& slots,
                const EpochState& epoch, const ProgressTracker& progress)
      : config_{config}, timer_{timer}, slots_{slots}, epoch_{epoch}, progress_{progress} {}

  // The time after which a request counts as unanswered.
  [[nodiscard]] Duration timeout() const;
  [[nodiscard]] bool suspects_leader(Time now) const;
  // How long this voter lets others campaign first.
  [[nodiscard]] Duration campaign_delay() const;

  // Counts a candidacy of this voter or of another one, and returns the time at which it has failed.
  [[nodiscard]] Time start_candidacy(Time now);
  // This voter has promised an epoch. Until that candidacy has failed, no other candidate is any better.
  void on_vote_granted(Time now) { candidate_until_ = start_candidacy(now); }
  // The other voters may know a leader. This voter does not campaign until they have had time to answer.
  void await_answers(Time now) { candidate_until_ = now + timeout(); }
  void on_token_in_use() { candidacies_ = 0; }

  // While another voter suspects the leader, this voter probes it, even if it waits for nothing itself.
  [[nodiscard]] bool is_probing() const { return probing_since_ != never; }
  void start_probing(Time now) { probing_since_ = now; }
  void stop_probing() { probing_since_ = never; }
  void expire_probe(Time now);

  // How long this voter, as leader, waits for a commit before it resigns.
  [[nodiscard]] Duration quorum_timeout() const;
  void on_resigned() { ++resignations_; }
  void on_commit() { resignations_ = 0; }

 private:
  [[nodiscard]] Duration timeout_after(unsigned failures) const;

  const SequencerConfig& config_;
  const VoterTimer& timer_;
  const VoterSlots& slots_;
  const EpochState& epoch_;
  const ProgressTracker& progress_;

  Time candidate_until_{};
  Time probing_since_ = never;
  unsigned candidacies_ = 0;   // Counts since a token was last seen in use.
  unsigned resignations_ = 0;  // Counts since the last commit.
};

}  // namespace boato::sequencer
