// SPDX-License-Identifier: Apache-2.0
// Collects the replicas' answers to a history reader's question where each stream starts.
// A replica resolves the start in its own log, so one that lags names a start that is too early.
#pragma once

#include "overlay/effects/past.hpp"
#include "overlay/stream/stream_key.hpp"

#include <map>
#include <span>
#include <vector>

namespace boato {

class StartAnswers {
 public:
  struct Merged {
    PeerId furthest;  // the replica that has the most events
    std::vector<StreamSpan> spans;
  };

  explicit StartAnswers(std::size_t streams_max) : streams_max_{streams_max} {}

  // An answer can have several parts.
  void add(const PeerId& replica, std::span<const StreamSpan> spans, bool is_last_part);
  void clear() { answers_.clear(); }
  [[nodiscard]] bool empty() const { return answers_.empty(); }
  // At least one answer must be complete. `own` is the stream that the reader's peer publishes.
  // With `takes_earliest`, a stream starts at the earliest event that any replica offers.
  [[nodiscard]] Merged merge(PastKind kind, const StreamKey& own, bool takes_earliest = false) const;

 private:
  struct Answer {
    PeerId replica;
    std::map<StreamKey, StreamSpan> spans;
    bool is_complete = false;

    [[nodiscard]] std::uint64_t events() const;
  };

  std::size_t streams_max_;
  std::vector<Answer> answers_;  // in the order of arrival
};

}  // namespace boato
