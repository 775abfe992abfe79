// SPDX-License-Identifier: Apache-2.0
// The tombstones of a topic's retired streams. A tombstone keeps the stream's frontier, so that a late copy
// of an event is still a duplicate, and a publisher that returns continues without a gap. Old tombstones are
// dropped. The horizon is the highest incarnation of a stream that has lost its tombstone.
#pragma once

#include "overlay/stream/stream_key.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <vector>

namespace boato {

struct Tombstone {
  StreamTag tag;
  Seq frontier;
  Incarnation incarnation;  // 0: no event of the stream has arrived at this peer
  Time mentioned{};         // when it was retired, or last advertised by another member
};

class RetiredStreams {
 public:
  // The stream must not have a tombstone.
  void add(const Tombstone& tombstone);
  [[nodiscard]] const Tombstone* find(StreamTag tag) const;
  std::optional<Tombstone> take(StreamTag tag);
  void mention(Time now, StreamTag tag);

  // Drops the least recently mentioned tombstones until `keep` remain. It spares those that were mentioned
  // after `until`, and those with an incarnation above `horizon_max`.
  void prune(std::size_t keep, Time until, Incarnation horizon_max);

  // A stream of this incarnation has lost its entry in the list of ended streams.
  void raise_horizon(Incarnation forgotten) { horizon_ = std::max(horizon_, forgotten); }
  [[nodiscard]] Incarnation horizon() const { return horizon_; }
  [[nodiscard]] std::span<const Tombstone> all() const { return tombstones_; }
  [[nodiscard]] std::size_t size() const { return tombstones_.size(); }

 private:
  std::vector<Tombstone> tombstones_;  // sorted by tag
  Incarnation horizon_;
};

}  // namespace boato
