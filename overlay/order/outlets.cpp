// SPDX-License-Identifier: Apache-2.0
#include "overlay/order/outlets.hpp"

#include "overlay/base/mutant.hpp"

#include <algorithm>
#include <array>

namespace boato {

Outlets::Outlets(const FifoConfig& config, TopicTag topic, const Contract& contract, const StreamSet& streams,
                 HoldBudget& budget, const TotalConfig& total)
    : config_{config},
      outlet_{topic, contract.order, contract.reliability != Reliability::unreliable,
              contract.reliability == Reliability::uniform && contract.order == Order::causal},
      streams_{streams},
      budget_{budget},
      queue_{config, outlet_, streams, budget, total} {
  if (contract.order == Order::causal && !outlet_.by_number) heads_.emplace(contract);
  const bool waits = contract.reliability == Reliability::uniform || contract.order == Order::total_causal;
  if (waits && !BOATO_MUTANT(567)) gate_.emplace(streams, budget);
}

void Outlets::serve(OrderSet orders, Effects& fx) {
  std::erase_if(weaker_, [&](const auto& queue) { return !orders.has(queue->order()); });
  for (const Order order : {Order::none, Order::fifo}) {  // see served_as
    if (!orders.has(order) || order == outlet_.order) continue;
    BOATO_CHECK(gives(outlet_.order, order));
    if (std::ranges::any_of(weaker_, [&](const auto& queue) { return queue->order() == order; })) continue;
    const Outlet outlet{outlet_.topic, order, outlet_.reliable};
    weaker_.push_back(std::make_unique<DeliveryQueue>(config_, outlet, streams_, budget_));
    streams_.each(
        [&](StreamIndex stream, const Stream& s) { weaker_.back()->start_at(stream, s.highest(), fx); });
  }
}

void Outlets::on_batch(Time now, const Arrival& arrival, std::span<const SeqRange> fresh, Effects& fx) {
  now_ = now;
  if (queue_.total()) queue_.on_batch(now, arrival, fresh, fx);
  if (gated()) fresh = gate_->on_batch(now, arrival, fresh, fx);
  if (!fresh.empty()) hand_on(arrival, fresh, fx);
}

// Past the gate, if there is one: a queue that goes by number has had its share.
void Outlets::hand_on(const Arrival& arrival, std::span<const SeqRange> fresh, Effects& fx) {
  const std::size_t before = fx.deliveries().size();
  if (!queue_.total()) queue_.on_batch(now_, arrival, fresh, fx);
  for (const auto& queue : weaker_) queue->on_batch(now_, arrival, fresh, fx);
  follow(before, fx);
}

void Outlets::release(Time now, const Shelf& shelf, Effects& fx) {
  if (!gate_) return;
  now_ = now;
  std::vector<UniformGate::Released>& released = gate_->release(shelf);
  for (const UniformGate::Released& r : released) {
    const StreamKey& key = streams_[r.stream].key();
    if (r.bytes) {
      const auto batch = wire::parse_batch(r.bytes.bytes(), wire::payload_bytes_limit);
      BOATO_CHECK(batch.has_value());  // it parsed when it came
      hand_on({r.stream, &*batch, &r.bytes, r.hops}, std::span{&r.range, 1}, fx);
      continue;
    }
    fx.count(Counter::events_lost, r.range.count());
    fx.drop(DropReason::evicted, outlet_.topic, key.publisher, r.range.count());
    state_gap(r.stream, key, r.range, GapReason::overflow, fx);
  }
  released.clear();
}

void Outlets::expire_undecided(StreamIndex stream, Seq upto, Time arrived_before, Effects& fx) {
  for (const SeqRange& range : gate_->expire(stream, upto, arrived_before))
    state_gap(stream, streams_[stream].key(), range, GapReason::expired, fx);
}

// Keeps in mind what was handed out since there were so many deliveries.
void Outlets::follow(std::size_t before, const Effects& fx) {
  if (!heads_) return;
  for (const Delivery& d : fx.deliveries().subspan(before)) {
    const Seq last{wire::first_of(d.batch.bytes()).raw() + d.index + d.count - 1U};
    heads_->saw(now_, streams_[d.stream].tag(), last,
                d.index == 0 ? wire::causes_of(d.batch.bytes()) : Bytes{});
  }
}

std::span<const wire::Cause> Outlets::causes(Time now, StreamTag own) {
  return heads_ ? heads_->of_next(now, own) : std::span<const wire::Cause>{};
}

void Outlets::published(Time now, StreamTag own, Seq last) {
  if (heads_) heads_->published(now, own, last);
}

void Outlets::restore(Time now, Heads heads) {
  queue_.had(heads.of_next(now, StreamTag{}));
  heads_ = std::move(heads);
}

void Outlets::on_gap(StreamIndex stream, const StreamKey& key, SeqRange range, GapReason reason,
                     Effects& fx) {
  if (queue_.total()) queue_.on_gap(stream, key, range, reason, fx);
  if (!gate_) return state_gap(stream, key, range, reason, fx);
  gate_->on_gap(stream, range, [&](SeqRange gap) { state_gap(stream, key, gap, reason, fx); });
}

void Outlets::state_gap(StreamIndex stream, const StreamKey& key, SeqRange range, GapReason reason,
                        Effects& fx) {
  const std::size_t before = fx.deliveries().size();
  if (!queue_.total()) queue_.on_gap(stream, key, range, reason, fx);
  for (const auto& queue : weaker_) queue->on_gap(stream, key, range, reason, fx);
  follow(before, fx);
}

void Outlets::start_at(StreamIndex stream, Seq frontier, Effects& fx) {
  if (frontier > start_of(stream)) {
    starts_.resize(std::max(starts_.size(), std::size_t{stream.raw()} + 1));
    starts_[stream.raw()] = frontier;
  }
  const Seq behind_gate = gate_ ? gate_->start_at(stream, frontier) : frontier;
  const std::size_t before = fx.deliveries().size();
  queue_.start_at(stream, queue_.total() ? frontier : behind_gate, fx);
  for (const auto& queue : weaker_) queue->start_at(stream, behind_gate, fx);
  follow(before, fx);
}

void Outlets::advance(StreamIndex stream, const StreamKey& key, Seq frontier, Effects& fx) {
  queue_.advance(stream, key, frontier, fx);
  for (const auto& queue : weaker_) queue->advance(stream, key, frontier, fx);
}

void Outlets::on_filtered(Time now, StreamIndex stream, SeqRange events, Bytes causes, Effects& fx) {
  now_ = now;
  if (CausalOrder* causal = queue_.causal()) causal->on_filtered(now, stream, events.first, causes, fx);
  on_gap(stream, streams_[stream].key(), events, GapReason::not_for_you, fx);
}

void Outlets::forget(StreamIndex stream) {
  if (stream.raw() < starts_.size()) starts_[stream.raw()] = Seq{};
  if (gate_) gate_->forget(stream);
  queue_.forget(stream);
  for (const auto& queue : weaker_) queue->forget(stream);
}

void Outlets::refill(TopicSlot topic, const EventCache& cache, Effects& fx) {
  const std::size_t before = fx.deliveries().size();
  if (queue_.spilled()) queue_.refill(topic, cache, fx);
  for (const auto& queue : weaker_)
    if (queue->spilled()) queue->refill(topic, cache, fx);
  follow(before, fx);
}

void Outlets::forgo_lost(Time now, const std::function<bool(const wire::Cause&)>& is_lost, Effects& fx) {
  now_ = now;
  const std::size_t before = fx.deliveries().size();
  if (CausalOrder* causal = queue_.causal()) causal->forgo_lost(now, is_lost, fx);
  follow(before, fx);
}

void Outlets::on_deadline(Time now, Effects& fx) {
  now_ = now;
  const std::size_t before = fx.deliveries().size();
  if (queue_.next_deadline() <= now) queue_.on_deadline(now, fx);
  for (const auto& queue : weaker_)
    if (queue->next_deadline() <= now) queue->on_deadline(now, fx);
  follow(before, fx);
}

Time Outlets::next_deadline() const {
  Time soonest = std::min(queue_.next_deadline(), gate_ ? gate_->next_deadline() : never);
  for (const auto& queue : weaker_) soonest = std::min(soonest, queue->next_deadline());
  return soonest;
}

HeldBack Outlets::held() const {
  HeldBack sum = queue_.held();
  if (!gate_) return sum;
  if (const TotalOrder* total = queue_.total()) {
    if (total->waits_for() == "number") sum.for_quorum = sum.events;
    return sum;
  }
  const HeldBack waits = gate_->held();
  sum.streams += waits.streams;
  sum.events += waits.events;
  sum.bytes += waits.bytes;
  sum.for_quorum = waits.for_quorum;
  return sum;
}

void Outlets::check_invariants() const {
  if (gate_) gate_->check_invariants();
  queue_.check_invariants();
  for (const auto& queue : weaker_) queue->check_invariants();
}

}  // namespace boato
