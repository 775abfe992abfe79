// SPDX-License-Identifier: Apache-2.0
// The delivery queue of one topic: between "this peer has it" and "the application may see it". One policy
// for each order. Everything fresh goes in exactly once
// and comes out as Delivery or GapNotice, in the order the contract promises. Knows no links, repair or
// signatures. What it cannot hold stays in the event cache: see refill.
#pragma once

#include "overlay/order/causal.hpp"
#include "overlay/order/fifo.hpp"
#include "overlay/order/predecessor_gate.hpp"
#include "overlay/order/total.hpp"
#include "overlay/stream/event_cache.hpp"
#include "overlay/stream/stream_set.hpp"

#include <optional>
#include <variant>

namespace boato {

// Order none: everything goes straight out.
struct NoOrder {};

class DeliveryQueue {
 public:
  // `streams` are those numbered here; they and `budget` outlive this. The order is one that offers()
  // (checked).
  DeliveryQueue(const FifoConfig& config, const Outlet& outlet, const StreamSet& streams, HoldBudget& budget,
                const TotalConfig& total = {});

  [[nodiscard]] static bool offers(Order order) { return order <= Order::total_causal; }
  [[nodiscard]] Order order() const { return outlet_.order; }
  // Null unless the order is total: its numbers go in there, and nothing comes out before drain().
  [[nodiscard]] TotalOrder* total() { return std::get_if<TotalOrder>(&policy_); }
  [[nodiscard]] const TotalOrder* total() const { return std::get_if<TotalOrder>(&policy_); }

  // Null unless the order is causal.
  [[nodiscard]] CausalOrder* causal() { return std::get_if<CausalOrder>(&policy_); }

  // The runs of a batch that were new (Fresh::ranges). Whoever accounted them calls this once, in the same
  // turn. False: some had to be left to the event cache (counted as held_overflow here); nothing is lost by
  // it, and no number is un-accounted. Call refill after each on_batch and on_gap of a queue that has
  // spilled().
  bool on_batch(Time now, const Arrival& arrival, std::span<const SeqRange> fresh, Effects& fx);

  // These numbers will not come. The application is told when their turn comes. Numbers that were delivered
  // or stated already are skipped. Whoever states a gap counts it; the queue counts only what it gives up
  // itself.
  void on_gap(StreamIndex stream, const StreamKey& key, SeqRange range, GapReason reason, Effects& fx);

  // A joiner's start: nothing up to `frontier` is delivered or stated.
  void start_at(StreamIndex stream, Seq frontier, Effects& fx);

  // A stream that is handed out selectively: all of it up to here is accounted for, and what did not come was
  // not for us.
  void advance(StreamIndex stream, const StreamKey& key, Seq frontier, Effects& fx);

  // The stream was retired, its index will be reused.
  void forget(StreamIndex stream);

  // Causal order: these had their turn while the topic was open here before.
  void had(std::span<const wire::Cause> causes);

  [[nodiscard]] bool spilled() const;
  // Takes what was left behind back from the cache, as far as its turn has come and the budget allows. What
  // the cache has lost meanwhile becomes GAP(overflow).
  void refill(TopicSlot topic, const EventCache& cache, Effects& fx);

  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const;

  [[nodiscard]] HeldBack held() const;
  void explain(std::vector<Waiting>& out) const;  // what is held back; waiting_max at most
  // Why this event, which is accounted for, has not been handed out; nothing if it has.
  [[nodiscard]] std::optional<Waiting> explain(StreamIndex stream, Seq seq) const;
  void check_invariants() const;

 private:
  template <class Policy>
  void refill(Policy& policy, TopicSlot topic, const EventCache& cache, Effects& fx);

  Outlet outlet_;
  const StreamSet& streams_;
  std::variant<NoOrder, FifoOrder, CausalOrder, TotalOrder> policy_;
  PredecessorGate predecessors_{streams_};  // for FifoOrder
};

}  // namespace boato
