// SPDX-License-Identifier: Apache-2.0
// Requests missing entries from another voter, and estimates where the two logs diverge.
#pragma once

#include "overlay/sequencer/epoch_state.hpp"
#include "overlay/sequencer/progress_tracker.hpp"
#include "overlay/sequencer/status_exchange.hpp"
#include "overlay/sequencer/voter_slots.hpp"

#include <cstdint>

namespace boato::sequencer {

class LogFetcher {
 public:
  LogFetcher(const SequencerConfig& config, const OrderLog& log, const VoterSlots& slots,
             const EpochState& epoch, const ProgressTracker& progress, const StatusExchange& status)
      : config_{config}, log_{log}, slots_{slots}, epoch_{epoch}, progress_{progress}, status_{status} {}

  // Does nothing if the same entries were requested within the last retry interval.
  void request(Time now, Slot from, Effects& fx);
  // Requests entries from the most advanced voter, regardless of earlier requests.
  void retry(Time now, Effects& fx);

  // This log equals the log of `position.epoch` up to `position.lsn`.
  void on_match(const LogPosition& position);
  // The logs diverge before the entries that were received.
  void on_mismatch() { longest_match_ = 0; }

 private:
  [[nodiscard]] std::uint64_t common_prefix(const VoterProgress& other) const;

  const SequencerConfig& config_;
  const OrderLog& log_;
  const VoterSlots& slots_;
  const EpochState& epoch_;
  const ProgressTracker& progress_;
  const StatusExchange& status_;

  LogPosition last_match_;
  std::uint64_t longest_match_ = 0;  // The log has matched that of some epoch up to here.
  std::uint64_t requested_after_ = 0;
  Time requested_at_{};
};

}  // namespace boato::sequencer
