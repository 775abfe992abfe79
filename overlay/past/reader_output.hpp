// SPDX-License-Identifier: Apache-2.0
// Delivers the events and gaps of a history reader in order. In a causal topic, it buffers batches that come
// early, and keeps the oldest ones if the buffer is full. Any other early batch is read again, from the event
// cache or from a replica.
#pragma once

#include "overlay/past/cause_tracker.hpp"
#include "overlay/past/read_budget.hpp"
#include "overlay/stream/event_cache.hpp"

#include <map>
#include <set>
#include <utility>

namespace boato {

class ReaderOutput {
 public:
  ReaderOutput(ReaderState& reader, ReadPositions& positions, CauseTracker& causes)
      : reader_{reader}, positions_{positions}, causes_{causes}, share_{reader.config.budget} {}

  // The batch must have an undelivered event. False: it follows a hole, or waits for a cause.
  [[nodiscard]] bool try_deliver(Time now, ReadPosition& position, const wire::BatchView& batch,
                                 const EventRef& bytes, std::uint8_t hops, Effects& fx);
  void report_gap(Time now, ReadPosition& position, Seq upto, GapReason reason, Effects& fx);
  void buffer(const ReadPosition& position, Seq first, const EventRef& bytes, std::uint8_t hops);
  void deliver_buffered(Time now, Effects& fx);
  // The buffer has been too small for an early batch at least once.
  [[nodiscard]] bool has_overflowed() const { return has_overflowed_; }
  // Shortens a hole that ends at `upto`, so that it ends before the stream's next buffered batch.
  [[nodiscard]] Seq unbuffered_upto(const ReadPosition& position, Seq upto) const;
  // Returns the number of delivered bytes.
  [[nodiscard]] std::size_t deliver_cached(Time now, TopicSlot slot, const StreamSet& streams,
                                           const EventCache& cache, Effects& fx);
  // The delivered bytes count against the budget until the subscription's queue has them.
  void charge_budget(Time now, std::size_t delivered);

 private:
  struct Buffered {
    EventRef bytes;
    std::uint8_t hops = 0;
    std::uint64_t time_us = 0;  // The time of its first event, by the publisher's clock.
  };
  using BatchKey = std::pair<StreamTag, Seq>;
  using Buffer = std::map<BatchKey, Buffered>;

  Buffer::iterator erase(Buffer::iterator batch);
  void deliver_buffered(Time now, ReadPosition& position, Effects& fx);
  bool deliver_oldest(Time now, Effects& fx);
  [[nodiscard]] std::size_t bytes_max() const {
    return std::min(reader_.config.cached_bytes, share_.allowance());
  }

  ReaderState& reader_;
  ReadPositions& positions_;
  CauseTracker& causes_;
  ReadShare share_;
  Buffer buffered_;
  std::set<std::pair<std::uint64_t, BatchKey>> by_time_;
  std::size_t buffered_bytes_ = 0;
  bool has_passed_loss_ = false;
  bool has_overflowed_ = false;
};

}  // namespace boato
