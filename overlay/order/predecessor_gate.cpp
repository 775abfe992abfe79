// SPDX-License-Identifier: Apache-2.0
#include "overlay/order/predecessor_gate.hpp"

#include "overlay/base/identity_mutants.hpp"

#include <algorithm>

namespace boato {

namespace {

constexpr Duration predecessor_poll_every = std::chrono::milliseconds{500};

}  // namespace

// Only an earlier stream of the same publisher counts, which rules out cycles.
bool PredecessorGate::must_wait(const Waiter& waiter, const FifoOrder& queue) const {
  const auto& [tag, last] = waiter.predecessor;
  const auto index = streams_.find(tag);
  if (!index)
    return std::ranges::any_of(streams_.heard(), [earlier = tag](const StreamSet::Heard& heard) {
      return heard.tag == earlier && !heard.is_retired;
    });
  const Stream& earlier = streams_[*index];
  const StreamKey& own = streams_[waiter.stream].key();
  if (earlier.named() && (earlier.key().publisher != own.publisher || earlier.key() >= own)) return false;
  return queue.next_of(*index) <= std::min(last, earlier.highest());
}

void PredecessorGate::on_batch(Time now, const Arrival& arrival, FifoOrder& queue, Effects& fx) {
  if (arrival.batch->first != Seq{1} || BOATO_MUTANT(mutant::predecessor_ignored)) return;
  const auto predecessor = wire::predecessor_of(arrival.bytes->bytes());
  if (!predecessor || queue.next_of(arrival.stream) != Seq{1} ||
      !must_wait({arrival.stream, *predecessor}, queue))
    return;
  waiting_.push_back({arrival.stream, *predecessor});
  queue.set_limit(arrival.stream, Seq{1}, fx);
  poll_at_ = now + predecessor_poll_every;
}

void PredecessorGate::release(FifoOrder& queue, Effects& fx) {
  const auto is_free = [&](const Waiter& waiter) { return !must_wait(waiter, queue); };
  for (auto free = std::ranges::find_if(waiting_, is_free); free != waiting_.end();
       free = std::ranges::find_if(waiting_, is_free)) {
    const StreamIndex stream = free->stream;
    waiting_.erase(free);
    queue.set_limit(stream, FifoOrder::unlimited, fx);
  }
}

void PredecessorGate::forget(StreamIndex stream) {
  std::erase_if(waiting_, [&](const Waiter& waiter) { return waiter.stream == stream; });
}

void PredecessorGate::on_deadline(Time now, FifoOrder& queue, Effects& fx) {
  poll_at_ = now + predecessor_poll_every;
  release(queue, fx);
}

}  // namespace boato
