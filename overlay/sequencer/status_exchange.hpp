// SPDX-License-Identifier: Apache-2.0
// Sends this voter's status and applies the status of the others. A status (wire::VoterState) names the
// sender's epoch and leader, and acknowledges entries (rule A2). Every message about the log carries one.
#pragma once

#include "overlay/sequencer/committer.hpp"
#include "overlay/sequencer/epoch_state.hpp"
#include "overlay/sequencer/leader_monitor.hpp"
#include "overlay/sequencer/progress_tracker.hpp"
#include "overlay/sequencer/voter_journal.hpp"
#include "overlay/sequencer/voter_slots.hpp"

#include <cstdint>

namespace boato::sequencer {

class StatusExchange {
 public:
  StatusExchange(const VoterContext& context, const OrderLog& log, VoterTimer& timer, const VoterSlots& slots,
                 EpochState& epoch, ProgressTracker& progress, LeaderMonitor& monitor, Committer& committer,
                 const VoterJournal& journal)
      : context_{context},
        log_{log},
        timer_{timer},
        slots_{slots},
        epoch_{epoch},
        progress_{progress},
        monitor_{monitor},
        committer_{committer},
        journal_{journal} {}

  // The last position that this voter acknowledges.
  [[nodiscard]] std::uint64_t acknowledged() const;
  [[nodiscard]] wire::VoterState own() const;
  // A message with this voter's status. If it requests entries, they are those that follow `after`.
  [[nodiscard]] wire::Ordered message(wire::OrderWish request, std::uint64_t after) const {
    return {context_.topic, own(), after, request};
  }

  void on_status(Time now, Slot from, const wire::VoterState& status);
  void on_message(Time now, Slot from, const wire::Ordered& received);
  void on_link_up(const LinkInfo& link);
  void on_link_down(const PeerId& peer);

  // Sends the status to all voters if it has changed, and otherwise to those that have requested it.
  void send(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const { return delayed_until_; }

 private:
  const VoterContext& context_;
  const OrderLog& log_;
  VoterTimer& timer_;
  const VoterSlots& slots_;
  EpochState& epoch_;
  ProgressTracker& progress_;
  LeaderMonitor& monitor_;
  Committer& committer_;
  const VoterJournal& journal_;

  wire::VoterState last_sent_{{}, 0, wire::no_holder, {}, 0, 0};
  Time delayed_until_ = never;  // At this time the other followers get the status that the leader has.
};

}  // namespace boato::sequencer
