// SPDX-License-Identifier: Apache-2.0
#include "overlay/order/delivery.hpp"

#include "overlay/wire/contract.hpp"

#include <type_traits>

namespace boato {
namespace {

template <class Policy>
constexpr bool ordered = !std::is_same_v<std::remove_cvref_t<Policy>, NoOrder>;
// By number: it asks for less, and takes what it could not hold back by itself.
template <class Policy>
constexpr bool numbered = std::is_same_v<std::remove_cvref_t<Policy>, TotalOrder>;

}  // namespace

DeliveryQueue::DeliveryQueue(const FifoConfig& config, const Outlet& outlet, const StreamSet& streams,
                             HoldBudget& budget, const TotalConfig& total)
    : outlet_{outlet}, streams_{streams} {
  BOATO_CHECK(offers(outlet.order));
  if (wire::is_total(outlet.order) || outlet.by_number)
    policy_.emplace<TotalOrder>(total, outlet, budget, streams);
  else if (outlet.order == Order::fifo)
    policy_.emplace<FifoOrder>(config, outlet, budget);
  else if (outlet.order == Order::causal)
    policy_.emplace<CausalOrder>(config, outlet, streams, budget);
}

bool DeliveryQueue::on_batch(Time now, const Arrival& arrival, std::span<const SeqRange> fresh, Effects& fx) {
  if (FifoOrder* fifo = std::get_if<FifoOrder>(&policy_)) predecessors_.on_batch(now, arrival, *fifo, fx);
  return std::visit(
      [&](auto& policy) {
        if constexpr (numbered<decltype(policy)>)
          return policy.on_batch(arrival, fresh, fx);
        else if constexpr (ordered<decltype(policy)>)
          return policy.on_batch(now, arrival, fresh, fx);
        for (const SeqRange& piece : fresh)
          fx.deliver(Delivery{outlet_.topic, arrival.stream, *arrival.bytes,
                              static_cast<std::uint16_t>(piece.first.raw() - arrival.batch->first.raw()),
                              static_cast<std::uint16_t>(piece.count()), arrival.hops, outlet_.order});
        return true;
      },
      policy_);
}

void DeliveryQueue::on_gap(StreamIndex stream, const StreamKey& key, SeqRange range, GapReason reason,
                           Effects& fx) {
  std::visit(
      [&](auto& policy) {
        if constexpr (numbered<decltype(policy)>)
          policy.on_gap(stream, range, reason);
        else if constexpr (ordered<decltype(policy)>)
          policy.on_gap(stream, key, range, reason, fx);
        else
          fx.deliver(GapNotice{outlet_.topic, key.publisher, key.incarnation, range.first, range.last, reason,
                               outlet_.order});
      },
      policy_);
}

void DeliveryQueue::start_at(StreamIndex stream, Seq frontier, Effects& fx) {
  std::visit(
      [&](auto& policy) {
        if constexpr (numbered<decltype(policy)>)
          policy.start_at(stream, frontier);
        else if constexpr (ordered<decltype(policy)>)
          policy.start_at(stream, frontier, fx);
      },
      policy_);
}

void DeliveryQueue::advance(StreamIndex stream, const StreamKey& key, Seq frontier, Effects& fx) {
  if (FifoOrder* fifo = std::get_if<FifoOrder>(&policy_)) fifo->advance(stream, key, frontier, fx);
}

void DeliveryQueue::forget(StreamIndex stream) {
  predecessors_.forget(stream);
  std::visit(
      [&](auto& policy) {
        if constexpr (ordered<decltype(policy)>) policy.forget(stream);
      },
      policy_);
}

void DeliveryQueue::had(std::span<const wire::Cause> causes) {
  if (CausalOrder* policy = causal()) policy->had(causes);
}

bool DeliveryQueue::spilled() const {
  return std::visit(
      [](const auto& policy) {
        if constexpr (ordered<decltype(policy)> && !numbered<decltype(policy)>) return policy.spilled();
        return false;
      },
      policy_);
}

void DeliveryQueue::refill(TopicSlot topic, const EventCache& cache, Effects& fx) {
  if (FifoOrder* fifo = std::get_if<FifoOrder>(&policy_)) predecessors_.release(*fifo, fx);
  std::visit(
      [&](auto& policy) {
        if constexpr (ordered<decltype(policy)> && !numbered<decltype(policy)>)
          refill(policy, topic, cache, fx);
      },
      policy_);
}

template <class Policy>
void DeliveryQueue::refill(Policy& policy, TopicSlot topic, const EventCache& cache, Effects& fx) {
  while (policy.spilled()) {
    // The part of a spilled run that this peer has, if it begins with the number whose turn it is.
    bool found = false;
    StreamIndex stream;
    SeqRange turn;
    policy.each_spilled([&](StreamIndex s, SeqRange range) {
      if (found || !streams_[s].accounted(range.first)) return;
      found = true;
      stream = s;
      turn = range;
      streams_[s].each_hole(range, [&](SeqRange hole) {
        turn.last = Seq{hole.first.raw() - 1};
        return false;
      });
    });
    if (!found) return;
    const CachedBatch* batch = nullptr;
    cache.each(topic, stream, turn, [&](const CachedBatch& b) {
      batch = &b;
      return false;
    });
    if (batch && batch->first <= turn.first) {
      const auto parsed = wire::parse_batch(batch->bytes.bytes(), wire::payload_bytes_limit);
      BOATO_CHECK(parsed.has_value());  // it parsed when it was put there
      policy.on_refill({stream, &*parsed, &batch->bytes, batch->hops},
                       {turn.first, std::min(turn.last, batch->last)}, fx);
    } else {
      const Seq last = batch ? Seq{batch->first.raw() - 1} : turn.last;
      fx.count(Counter::events_lost, SeqRange{turn.first, last}.count());
      fx.drop(DropReason::evicted, outlet_.topic, streams_[stream].key().publisher,
              SeqRange{turn.first, last}.count());
      policy.on_gap(stream, streams_[stream].key(), {turn.first, last}, GapReason::overflow, fx);
    }
  }
}

void DeliveryQueue::on_deadline(Time now, Effects& fx) {
  if (FifoOrder* fifo = std::get_if<FifoOrder>(&policy_)) predecessors_.on_deadline(now, *fifo, fx);
  std::visit(
      [&](auto& policy) {
        if constexpr (ordered<decltype(policy)>) policy.on_deadline(now, fx);
      },
      policy_);
}

Time DeliveryQueue::next_deadline() const {
  return std::visit(
      [&](const auto& policy) {
        if constexpr (ordered<decltype(policy)>)
          return std::min(policy.next_deadline(), predecessors_.next_deadline());
        return never;
      },
      policy_);
}

HeldBack DeliveryQueue::held() const {
  return std::visit(
      [](const auto& policy) {
        if constexpr (ordered<decltype(policy)>) return policy.held();
        return HeldBack{};
      },
      policy_);
}

void DeliveryQueue::explain(std::vector<Waiting>& out) const {
  std::visit(
      [&](const auto& policy) {
        if constexpr (ordered<decltype(policy)>) policy.explain(out);
      },
      policy_);
}

std::optional<Waiting> DeliveryQueue::explain(StreamIndex stream, Seq seq) const {
  return std::visit(
      [&](const auto& policy) -> std::optional<Waiting> {
        if constexpr (ordered<decltype(policy)>) {
          if (!policy.waits(stream, seq)) return std::nullopt;
          std::vector<Waiting> found;
          policy.explain(found, stream);
          return found.empty() ? Waiting{stream, {seq, seq}, WaitsFor::seq} : found.front();
        }
        return std::nullopt;
      },
      policy_);
}

void DeliveryQueue::check_invariants() const {
  std::visit(
      [](const auto& policy) {
        if constexpr (ordered<decltype(policy)>) policy.check_invariants();
      },
      policy_);
}

}  // namespace boato
