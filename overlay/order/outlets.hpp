// SPDX-License-Identifier: Apache-2.0
// The delivery queues of one topic: that of its contract's order, and one for each weaker order in which
// somebody here reads it. All get the same, and each Delivery and GapNotice tells for which order it is. A
// weaker queue is there only while it is asked for, so a topic that is read as declared costs one queue.
// Where the contract is uniform or total-causal, all of them get an event only once a majority of the
// replicas holds it, with its number. Who has been handed an event publishes with a higher one: a uniform
// topic of causal order goes by number, and in a total-causal one answers stand behind what they answer to.
// Where the contract is causal and no more, this also knows what the next event published here comes after:
// whatever was handed out, in whichever order.
#pragma once

#include "overlay/order/delivery.hpp"
#include "overlay/order/heads.hpp"
#include "overlay/order/shelf.hpp"
#include "overlay/order/strength.hpp"
#include "overlay/order/uniform.hpp"

#include <memory>
#include <optional>
#include <span>
#include <vector>

namespace boato {

class Outlets {
 public:
  // `streams` and `budget` outlive this. The order is one that DeliveryQueue::offers (checked).
  Outlets(const FifoConfig& config, TopicTag topic, const Contract& contract, const StreamSet& streams,
          HoldBudget& budget, const TotalConfig& total = {});

  // Hands out in the contract's order and in these weaker ones, which it gives (checked). One that is new
  // begins with what comes from here on.
  void serve(OrderSet orders, Effects& fx);

  // As DeliveryQueue's.
  void on_batch(Time now, const Arrival& arrival, std::span<const SeqRange> fresh, Effects& fx);
  void on_gap(StreamIndex stream, const StreamKey& key, SeqRange range, GapReason reason, Effects& fx);
  void start_at(StreamIndex stream, Seq frontier, Effects& fx);
  // The highest frontier that start_at() has got for the stream.
  [[nodiscard]] Seq start_of(StreamIndex stream) const {
    return stream.raw() < starts_.size() ? starts_[stream.raw()] : Seq{};
  }
  // See CausalOrder::owe().
  void owe(StreamIndex stream, Seq upto, Effects& fx) {
    if (CausalOrder* causal = queue_.causal()) causal->owe(stream, upto, fx);
  }
  void advance(StreamIndex stream, const StreamKey& key, Seq frontier, Effects& fx);
  // In an ordered topic this takes the place of advance(). `causes` are those of the first event.
  void on_filtered(Time now, StreamIndex stream, SeqRange events, Bytes causes, Effects& fx);
  // Calls f(StreamTag, Seq) for missing events that hold up the events of other streams.
  template <class F>
  void each_awaited(F&& f) {
    if (const TotalOrder* total = queue_.total(); total && total->is_pressed()) total->each_missing(f);
    if (const CausalOrder* causal = queue_.causal()) causal->each_awaited(f);
  }
  void forget(StreamIndex stream);
  // Takes back from the cache what could not be held, if its turn has come.
  void refill(TopicSlot topic, const EventCache& cache, Effects& fx);
  // Uniform, total-causal: hands on what has been decided since the last call. No effect elsewhere.
  void release(Time now, const Shelf& shelf, Effects& fx);
  // Reports a gap for the events that UniformGate::expire gives up.
  void expire_undecided(StreamIndex stream, Seq upto, Time arrived_before, Effects& fx);
  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const;

  // See CausalOrder::forgo_lost.
  void forgo_lost(Time now, const std::function<bool(const wire::Cause&)>& is_lost, Effects& fx);
  // What an event published now has to name; none unless the contract is causal. Valid until the next call.
  [[nodiscard]] std::span<const wire::Cause> causes(Time now, StreamTag own);
  void published(Time now, StreamTag own, Seq last);
  // A reader of the past has handed out the stream up to `last`, of a batch with these causes (encoded).
  void handed(Time now, StreamTag stream, Seq last, Bytes causes) {
    if (heads_) heads_->saw(now, stream, last, causes);
  }
  // The topic is closed here, or opened again: what was handed out before still comes before what is
  // published.
  [[nodiscard]] std::optional<Heads> take_heads() { return std::exchange(heads_, std::nullopt); }
  void restore(Time now, Heads heads);

  [[nodiscard]] Seq first_waiting(StreamIndex stream) {
    return queue_.causal() ? queue_.causal()->first_waiting(stream) : FifoOrder::unlimited;
  }
  [[nodiscard]] HeldBack held() const;  // by the contract
  void explain(std::vector<Waiting>& out) const { queue_.explain(out); }
  [[nodiscard]] std::optional<Waiting> explain(StreamIndex stream, Seq seq) const {
    if (gated() && gate_->waits(stream, seq)) return Waiting{stream, {seq, seq}, WaitsFor::quorum};
    return queue_.explain(stream, seq);
  }
  // Null unless the contract is uniform or total-causal.
  [[nodiscard]] UniformGate* gate() { return gate_ ? &*gate_ : nullptr; }
  // As DeliveryQueue's: null unless the contract's order is total.
  [[nodiscard]] TotalOrder* total() { return queue_.total(); }
  [[nodiscard]] const TotalOrder* total() const { return queue_.total(); }
  void check_invariants() const;

 private:
  FifoConfig config_;
  Outlet outlet_;
  const StreamSet& streams_;
  HoldBudget& budget_;
  // Its queue goes by number, which only what is decided has; else the gate stands before it, too.
  [[nodiscard]] bool gated() const { return gate_ && (!queue_.total() || !weaker_.empty()); }
  void hand_on(const Arrival& arrival, std::span<const SeqRange> fresh, Effects& fx);
  void state_gap(StreamIndex stream, const StreamKey& key, SeqRange range, GapReason reason, Effects& fx);
  void follow(std::size_t before, const Effects& fx);

  std::optional<UniformGate> gate_;
  DeliveryQueue queue_;
  std::vector<std::unique_ptr<DeliveryQueue>> weaker_;
  std::optional<Heads> heads_;
  std::vector<Seq> starts_;  // by stream index
  Time now_{};               // of the last call that said it
};

}  // namespace boato
