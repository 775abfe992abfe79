// SPDX-License-Identifier: Apache-2.0
// The newest announcements that a replica has received and its store has not accepted yet.
// A voter forgets a run when it sees the announcement. If a quorum of the disks is full, these copies may be
// the only ones that remain when the disks have space again.
#pragma once

#include "overlay/base/slab.hpp"
#include "overlay/stream/stream.hpp"
#include "overlay/stream/stream_key.hpp"

#include <algorithm>
#include <cstddef>
#include <vector>

namespace boato {

class UnstoredBatches {
 public:
  void add(StreamTag stream, SeqRange events, const EventRef& bytes) {
    const auto is_same = [&](const Batch& each) { return each.stream == stream && each.events == events; };
    if (std::ranges::any_of(batches_, is_same)) return;
    if (batches_.size() == batches_max) batches_.erase(batches_.begin());
    batches_.push_back({stream, events, bytes});
  }

  // The store has these events, or will never take them.
  void remove(StreamTag stream, SeqRange events) {
    std::erase_if(batches_, [&](const Batch& each) {
      return each.stream == stream && events.first <= each.events.first && each.events.last <= events.last;
    });
  }

  // Removes and returns the batches of a stream.
  [[nodiscard]] std::vector<EventRef> take(StreamTag stream) {
    std::vector<EventRef> taken;
    std::erase_if(batches_, [&](const Batch& each) {
      if (each.stream == stream) taken.push_back(each.bytes);
      return each.stream == stream;
    });
    return taken;
  }

 private:
  // Full disks commit no further events, so only the last announcements can lack a quorum.
  static constexpr std::size_t batches_max = 64;

  struct Batch {
    StreamTag stream;
    SeqRange events;
    EventRef bytes;
  };
  std::vector<Batch> batches_;  // oldest first
};

}  // namespace boato
