// SPDX-License-Identifier: Apache-2.0
// Takes entries and snapshots of other voters into the log (rule A1), and detects a forked log.
#pragma once

#include "overlay/sequencer/committer.hpp"
#include "overlay/sequencer/config_changer.hpp"
#include "overlay/sequencer/entry_codec.hpp"
#include "overlay/sequencer/log_fetcher.hpp"
#include "overlay/sequencer/status_exchange.hpp"
#include "overlay/sequencer/voter_journal.hpp"

#include <utility>
#include <vector>

namespace boato::sequencer {

class LogReceiver {
 public:
  LogReceiver(const VoterContext& context, OrderLog& log, VoterTimer& timer, const VoterSlots& slots,
              EpochState& epoch, ProgressTracker& progress, Committer& committer, VoterJournal& journal,
              StatusExchange& status, ConfigChanger& changer, LogFetcher& fetcher)
      : context_{context},
        log_{log},
        timer_{timer},
        slots_{slots},
        epoch_{epoch},
        progress_{progress},
        committer_{committer},
        journal_{journal},
        status_{status},
        changer_{changer},
        fetcher_{fetcher} {}

  void on_entries(Time now, const LinkInfo& from, Slot slot, const wire::Order& message, Effects& fx);
  void on_snapshot(Time now, const LinkInfo& from, Slot slot, const wire::OrderSnapshot& message,
                   Effects& fx);

  // Stops waiting for the missing payload of committed entries.
  void skip_missing_payload();
  // The streams of the last snapshot or skip, each with its last event that has a sequence number.
  [[nodiscard]] std::vector<std::pair<StreamKey, Seq>> take_skipped() { return std::exchange(skipped_, {}); }

  // One position of the log has two contents. The voter stops until a recovery makes it the survivor.
  [[nodiscard]] bool is_forked() const { return is_forked_; }
  // The other log has a later epoch, so a majority has elected it.
  [[nodiscard]] bool has_lost_fork() const { return has_lost_fork_; }
  void clear_fork() { is_forked_ = has_lost_fork_ = false; }
  // The voters have started another log since this one was removed.
  [[nodiscard]] bool is_superseded() const { return is_superseded_; }

 private:
  void append(Time now, const LinkInfo& from, const wire::Order& message, Effects& fx);
  [[nodiscard]] bool install(const LogState& snapshot);
  [[nodiscard]] bool contradicts(const LogState& snapshot) const;
  void note_fork(const OrderEpoch& other);
  void request_more(Time now, const LinkInfo& from, Effects& fx);

  const VoterContext& context_;
  OrderLog& log_;
  VoterTimer& timer_;
  const VoterSlots& slots_;
  EpochState& epoch_;
  ProgressTracker& progress_;
  Committer& committer_;
  VoterJournal& journal_;
  StatusExchange& status_;
  ConfigChanger& changer_;
  LogFetcher& fetcher_;

  EntryReader reader_;
  std::vector<std::pair<StreamKey, Seq>> skipped_;
  bool is_forked_ = false;
  bool has_lost_fork_ = false;
  bool is_superseded_ = false;
};

}  // namespace boato::sequencer
