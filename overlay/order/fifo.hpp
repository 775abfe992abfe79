// SPDX-License-Identifier: Apache-2.0
// FIFO delivery: each stream's events in the order of their numbers. What comes early waits behind the hole;
// what cannot wait (the budget is used up) is left to the event cache and fetched from there when its turn
// comes. Unreliable topics wait gap_wait for a hole, or until the budget is used up, then state it as lost;
// what comes after that is dropped and counted (events_late), so the order is never violated. A stronger
// order built on this one (causal.hpp) sets a limit, from which on a stream waits although its turn has come.
// Invariants: (1) numbers go out rising, each at most once, and each number below `next` was delivered or
// stated as a gap or lies before the start; (2) held runs of a stream are disjoint, rising and at or above
// `next`; (3) the budget counts exactly what is held.
#pragma once

#include "overlay/base/ring.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/order/config.hpp"
#include "overlay/order/hold_budget.hpp"
#include "overlay/order/outlet.hpp"
#include "overlay/order/waiting.hpp"
#include "overlay/stream/stream_key.hpp"
#include "overlay/wire/batch.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace boato {

// How many wait, and for how many holes.
struct HeldBack {
  std::size_t streams = 0;
  std::size_t events = 0;
  std::size_t bytes = 0;
  std::size_t for_causes = 0;  // of the events: behind one that waits for what it comes after
  std::size_t for_quorum = 0;  // of the events: no majority of the replicas is known to hold them
};

// A batch as it comes to a queue.
struct Arrival {
  StreamIndex stream;
  const wire::BatchView* batch = nullptr;
  const EventRef* bytes = nullptr;
  std::uint8_t hops = 0;
};

class FifoOrder {
 public:
  static constexpr Seq unlimited{~std::uint64_t{0}};

  FifoOrder(const FifoConfig& config, const Outlet& outlet, HoldBudget& budget)
      : config_{config}, outlet_{outlet}, gives_up_{!outlet.reliable}, budget_{&budget} {}
  FifoOrder(FifoOrder&& other) noexcept = default;
  FifoOrder& operator=(FifoOrder&&) = delete;
  ~FifoOrder();

  // False: some of it could not be held and is spilled: the cache has it.
  bool on_batch(Time now, const Arrival& arrival, std::span<const SeqRange> fresh, Effects& fx);
  void on_gap(StreamIndex stream, const StreamKey& key, SeqRange range, GapReason reason, Effects& fx);
  void start_at(StreamIndex stream, Seq frontier, Effects& fx);
  // Drops the held events up to here. start_at() must follow.
  void discard(StreamIndex stream, Seq upto);
  // What is not held up to here does not come, and was not for us; it is stated as that. No effect while
  // something spilled is to be fetched first.
  void advance(StreamIndex stream, const StreamKey& key, Seq upto, Effects& fx);
  void forget(StreamIndex stream);

  // Nothing from `limit` on goes out, until it is set again.
  void set_limit(StreamIndex stream, Seq limit, Effects& fx);
  // Waits no longer for anything up to `upto`: what is not here, or lies beyond the limit, is stated as lost.
  void lose(StreamIndex stream, const StreamKey& key, Seq upto, Effects& fx);

  [[nodiscard]] bool holds_events() const { return batches_ > 0 || spilled(); }
  // The stream whose first held batch was published earliest, by the publishers' clocks.
  [[nodiscard]] std::optional<StreamIndex> oldest_held() const;
  [[nodiscard]] bool spilled() const { return spilled_ > 0; }
  // f(StreamIndex, SeqRange) for each stream whose next numbers may have been spilled: from the one it waits
  // for up to what it holds. f must not change the queue.
  template <class F>
  void each_spilled(F&& f) const {
    for (StreamIndex stream : waiting_) {
      const Queue& q = queues_[stream.raw()];
      if (q.spilled < q.next || q.next >= q.limit) continue;
      Seq last = std::min(q.spilled, Seq{q.limit.raw() - 1});
      if (!q.held.empty()) last = std::min(last, Seq{q.held.front().range.first.raw() - 1});
      f(stream, SeqRange{q.next, last});
    }
  }
  // Back from the cache: begins at the number the stream waits for (checked).
  void on_refill(const Arrival& arrival, SeqRange range, Effects& fx);

  void on_deadline(Time now, Effects& fx) {
    on_deadline(now, fx, [](StreamIndex) {});
  }
  // Calls moved(StreamIndex) after each stream that may have moved; it may change the queue.
  template <class F>
  void on_deadline(Time now, Effects& fx, F&& moved) {
    if (now < deadline_) return;
    due_.assign(waiting_.begin(), waiting_.end());
    for (StreamIndex stream : due_) {
      expire(stream, now, fx);
      moved(stream);
    }
    deadline_ = never;
    for (StreamIndex stream : waiting_) plan(queues_[stream.raw()]);
  }
  [[nodiscard]] Time next_deadline() const { return deadline_; }
  [[nodiscard]] HeldBack held() const;
  // What is held back, of all streams or of one.
  void explain(std::vector<Waiting>& out, std::optional<StreamIndex> only = {}) const;
  // The turn of this event has not come; it is accounted for.
  [[nodiscard]] bool waits(StreamIndex stream, Seq seq) const {
    return stream.raw() < queues_.size() && queues_[stream.raw()].next <= seq;
  }
  [[nodiscard]] Seq next_of(StreamIndex stream) const {  // the number it waits for
    return stream.raw() < queues_.size() ? queues_[stream.raw()].next : Seq{1};
  }
  [[nodiscard]] Seq limit_of(StreamIndex stream) const {
    return stream.raw() < queues_.size() ? queues_[stream.raw()].limit : unlimited;
  }
  void check_invariants() const;

 private:
  struct Held {
    SeqRange range;
    Seq batch_first;
    EventRef bytes;  // empty: a stated gap that waits for its turn
    Time at{};
    GapReason reason{};
    std::uint8_t hops = 0;
    std::uint64_t published_us = 0;  // of the batch's first event, by its publisher's clock
  };
  struct Queue {
    Seq next{1};  // the number it waits for
    Seq limit = unlimited;
    Seq spilled{};  // highest number that came and was not held; below next: none
    StreamKey key;  // known once something is held or spilled
    Ring<Held> held;
  };
  static std::size_t cost(const Held& item) {
    return item.bytes.empty() ? 0 : item.bytes.size() + sizeof(Held);
  }
  [[nodiscard]] static bool due(const Queue& q, Seq first) { return first <= q.next && first < q.limit; }
  Queue& queue_of(StreamIndex stream);
  void deliver(Queue& q, const StreamKey& key, Held item, Effects& fx);
  void drain(Queue& q, StreamIndex stream, Effects& fx);
  bool hold(Queue& q, StreamIndex stream, const Held& item, Effects& fx);
  void insert(Queue& q, StreamIndex stream, const Held& item);
  [[nodiscard]] static bool holds_events(const Queue& q, SeqRange range);
  void carve(Queue& q, StreamIndex stream, SeqRange range);
  void state_lost(Queue& q, Seq first, DropReason why, Effects& fx);
  void give_up(Queue& q, StreamIndex stream, std::size_t items, DropReason why, Effects& fx);
  Held pop_front(Queue& q);
  void settle(Queue& q, StreamIndex stream);
  void expire(StreamIndex stream, Time now, Effects& fx);
  void plan(const Queue& q);  // the deadline of what it holds

  FifoConfig config_;
  Outlet outlet_;
  bool gives_up_;
  HoldBudget* budget_;
  std::vector<Queue> queues_;         // by stream index
  std::vector<StreamIndex> waiting_;  // those that hold or have spilled something
  std::vector<StreamIndex> due_;      // of on_deadline
  std::size_t spilled_ = 0;           // of them, those that have spilled
  std::size_t batches_ = 0;           // held items that are no gaps
  Time deadline_ = never;
};

}  // namespace boato
