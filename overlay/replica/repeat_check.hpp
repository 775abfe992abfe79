// SPDX-License-Identifier: Apache-2.0
// Tells a repeated event from another event with the same ID.
//
// Two processes that share an identity and an incarnation give the same IDs to different events. A replica
// that took the second one's events for repeats would acknowledge events that it does not have. It therefore
// acknowledges nothing of a stream while a comparison is open, and nothing any more after a difference.
#pragma once

#include "overlay/base/seq_range.hpp"
#include "overlay/base/slab.hpp"
#include "overlay/base/strong.hpp"
#include "overlay/effects/past.hpp"
#include "overlay/wire/batch.hpp"

#include <set>
#include <span>
#include <vector>

namespace boato {

// Whether two batches of one stream have different bytes for an event that both contain.
[[nodiscard]] bool contradicts(const wire::BatchView& a, const wire::BatchView& b);
// Whether the batches of one stream contain every event of the range.
[[nodiscard]] bool contain_all(std::span<const EventRef> batches, SeqRange range);

class RepeatCheck {
 public:
  static constexpr ReaderId reader{0xfffffff7};  // marks its reads
  struct Claim {
    StreamTag stream;
    EventRef batch;
    StreamSpan open;  // the events that have not been compared yet
  };

  // Queues a batch until the stored events with its IDs have been read. Batches beyond a budget pass as
  // repeats, because the ones before them already show whether the streams differ.
  void add(StreamTag stream, const EventRef& batch);
  // The oldest queued batch, if no read is running. The caller then reads the store and calls finish_read().
  [[nodiscard]] const Claim* start_read();
  // The claim whose running read is for this span, or null. A replica that was closed and opened again can
  // get the answer to an earlier read.
  [[nodiscard]] const Claim* awaiting(const StreamSpan& span) const;
  // Ends the running read, which has compared the events up to `upto`. The claim stays queued with the rest.
  void finish_read(Seq upto);

  // False if the stream was contested before.
  bool contest(StreamTag stream) { return contested_.insert(stream).second; }
  [[nodiscard]] bool is_contested(StreamTag stream) const { return contested_.contains(stream); }
  [[nodiscard]] bool withholds(StreamTag stream) const;

 private:
  std::vector<Claim> claims_;
  std::set<StreamTag> contested_;
  std::size_t bytes_ = 0;
  bool is_reading_ = false;
};

}  // namespace boato
