// SPDX-License-Identifier: Apache-2.0
// Decides whether a batch of a causal history must wait for its causes. In other topics, only the
// first batch of an outbox's stream waits, for the stream before it.
#pragma once

#include "overlay/past/read_positions.hpp"

#include <map>
#include <set>
#include <utility>
#include <vector>

namespace boato {

class CauseTracker {
 public:
  CauseTracker(ReaderState& reader, ReadPositions& positions) : reader_{reader}, positions_{positions} {}

  // The batch must be the next one of its stream.
  [[nodiscard]] bool must_wait(Time now, ReadPosition& position, const EventRef& batch);
  void end_wait(Time now, ReadPosition& position);
  void on_advanced(const ReadPosition& position) {
    if (reader_.causal || !waiting_.empty()) unblocked_.push_back(position.tag);
  }
  // A stream whose next batch may have become deliverable, or null.
  [[nodiscard]] ReadPosition* next_unblocked();
  void unblock_dependents(Time now, StreamTag stream);
  // Ends the waits for causes that are lost or part of a cycle.
  void skip_lost(Time now, Effects& fx);
  // True once after the loss of a cause in an unknown stream.
  [[nodiscard]] bool take_unreported_loss() { return std::exchange(has_unreported_loss_, false); }
  // A filter of this peer may keep all events of a stream away, although they are causes of other events.
  [[nodiscard]] bool needs_stream_list(Time now) const;
  void check_invariants() const;

 private:
  struct UnknownStream {
    Time awaited_since = never;
    Seq lost;  // The highest cause that the LossJudge has declared lost.
  };

  [[nodiscard]] bool is_met(Time now, const wire::Cause& cause);
  [[nodiscard]] bool awaits_predecessor(Time now, ReadPosition& position, const EventRef& batch);
  [[nodiscard]] bool is_lost(Time now, const wire::Cause& cause) const;
  [[nodiscard]] bool is_unsatisfiable(Time now, const ReadPosition& waiter);
  [[nodiscard]] bool has_skipped_cause(const ReadPosition& position) const;

  ReaderState& reader_;
  ReadPositions& positions_;
  std::set<StreamTag> waiting_;
  std::vector<StreamTag> unblocked_;
  std::set<std::pair<StreamTag, Seq>> skipped_;
  std::map<StreamTag, UnknownStream> unknown_;  // Only causes name these streams.
  Time needs_ends_until_{};                     // A cause lies beyond the known end of its stream.
  bool has_unreported_loss_ = false;
};

}  // namespace boato
