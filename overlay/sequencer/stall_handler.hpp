// SPDX-License-Identifier: Apache-2.0
// Decides whether the voter waits for something, and acts while the wait makes no progress: it repeats
// requests, resigns as leader, or starts an election.
#pragma once

#include "overlay/sequencer/election.hpp"
#include "overlay/sequencer/log_fetcher.hpp"
#include "overlay/sequencer/log_receiver.hpp"
#include "overlay/sequencer/status_exchange.hpp"

namespace boato::sequencer {

class StallHandler {
 public:
  StallHandler(const SequencerConfig& config, const OrderLog& log, VoterTimer& timer, const VoterSlots& slots,
               EpochState& epoch, ProgressTracker& progress, LeaderMonitor& monitor,
               const Committer& committer, StatusExchange& status, const ConfigChanger& changer,
               LogFetcher& fetcher, LogReceiver& receiver, Election& election)
      : config_{config},
        log_{log},
        timer_{timer},
        slots_{slots},
        epoch_{epoch},
        progress_{progress},
        monitor_{monitor},
        committer_{committer},
        status_{status},
        changer_{changer},
        fetcher_{fetcher},
        receiver_{receiver},
        election_{election} {}

  [[nodiscard]] bool has_reason_to_wait() const;
  void set_checks_announcements(bool checks) { checks_announcements_ = checks; }
  // Starts or stops the retry timer at the end of a flush.
  void schedule(Time now);
  void on_deadline(Time now, Effects& fx);

 private:
  [[nodiscard]] bool should_resign(Time now) const;
  [[nodiscard]] bool is_payload_lost(Time now);

  const SequencerConfig& config_;
  const OrderLog& log_;
  VoterTimer& timer_;
  const VoterSlots& slots_;
  EpochState& epoch_;
  ProgressTracker& progress_;
  LeaderMonitor& monitor_;
  const Committer& committer_;
  StatusExchange& status_;
  const ConfigChanger& changer_;
  LogFetcher& fetcher_;
  LogReceiver& receiver_;
  Election& election_;
  std::uint64_t whole_ = 0;  // the last position with payload
  Time whole_since_ = never;
  bool checks_announcements_ = false;
};

}  // namespace boato::sequencer
