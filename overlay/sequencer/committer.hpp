// SPDX-License-Identifier: Apache-2.0
// Advances the commit position (rule A4), and queues the committed runs for the voter's owner (rule A9).
#pragma once

#include "overlay/sequencer/epoch_state.hpp"
#include "overlay/sequencer/leader_monitor.hpp"
#include "overlay/sequencer/order_log.hpp"
#include "overlay/sequencer/progress_tracker.hpp"
#include "overlay/sequencer/voter_slots.hpp"
#include "overlay/sequencer/voter_timer.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

namespace boato::sequencer {

class Committer {
 public:
  Committer(OrderLog& log, VoterTimer& timer, const VoterSlots& slots, const EpochState& epoch,
            const ProgressTracker& progress, LeaderMonitor& monitor)
      : log_{log}, timer_{timer}, slots_{slots}, epoch_{epoch}, progress_{progress}, monitor_{monitor} {}

  // Commits what a quorum has acknowledged. Returns whether the commit position has moved.
  bool commit_acknowledged();
  // Commits up to a position that is known to be committed, as far as the log reaches.
  void commit_to(std::uint64_t lsn);
  // The log has installed this snapshot. The runs that it replaces are never exposed.
  void on_snapshot(const LogState& snapshot);
  // An entry is uncommitted, or an event has no entry yet.
  [[nodiscard]] bool has_backlog() const { return log_.tail() > log_.committed() || log_.pending(); }
  // The generation of the committed log. 0: there is none.
  [[nodiscard]] std::uint64_t generation() const { return generation_; }
  // Returns whether a configuration was committed since the last call.
  bool take_configuration_committed() { return std::exchange(configuration_committed_, false); }

  // The committed runs that the owner has not consumed, in the order of the log.
  [[nodiscard]] std::span<const OrderedRun> runs() const { return std::span{runs_}.subspan(consumed_); }
  void consume(std::size_t count);
  [[nodiscard]] std::uint64_t consumed_lsn() const { return consumed_lsn_; }
  // A snapshot at this position replaces no run that the owner has yet to consume and the log still has.
  [[nodiscard]] std::uint64_t snapshot_lsn() const { return std::max(consumed_lsn_, log_.base()); }

  void check_invariants() const;

 private:
  void expose(std::uint64_t upto);
  void expose_run(std::uint64_t lsn);

  OrderLog& log_;
  VoterTimer& timer_;
  const VoterSlots& slots_;
  const EpochState& epoch_;
  const ProgressTracker& progress_;
  LeaderMonitor& monitor_;

  std::vector<OrderedRun> runs_;
  std::size_t consumed_ = 0;        // The owner has consumed so many elements of runs_.
  std::uint64_t exposed_lsn_ = 0;   // The entries up to here have entered runs_.
  std::uint64_t consumed_lsn_ = 0;  // The entries up to here have left it.
  std::uint64_t generation_ = 0;
  bool configuration_committed_ = false;
};

}  // namespace boato::sequencer
