// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/reader_output.hpp"

#include "overlay/effects/unknown_loss.hpp"

namespace boato {

bool ReaderOutput::try_deliver(Time now, ReadPosition& position, const wire::BatchView& batch,
                               const EventRef& bytes, std::uint8_t hops, Effects& fx) {
  const Seq first = next(position.done), last = positions_.clamp(position, batch.last());
  if (batch.first > first || causes_.must_wait(now, position, bytes)) return false;
  if (causes_.take_unreported_loss())
    UnknownLoss{LossCause::lost_cause, reader_.tag, 0, reader_.id}.report(fx);
  Delivery delivery{.topic = reader_.tag,
                    .batch = bytes,
                    .index = static_cast<std::uint16_t>(first.raw() - batch.first.raw()),
                    .count = static_cast<std::uint16_t>(last.raw() - position.done.raw()),
                    .hops = hops,
                    .reader = reader_.id};
  if (reader_.inside)
    reader_.inside->push_back(std::move(delivery));
  else
    fx.deliver(std::move(delivery));
  if (reader_.causal)
    reader_.causal->handed(now, position.tag, last,
                           first == batch.first ? wire::causes_of(bytes.bytes()) : Bytes{});
  positions_.advance(now, position, last);
  causes_.on_advanced(position);
  return true;
}

void ReaderOutput::report_gap(Time now, ReadPosition& position, Seq upto, GapReason reason, Effects& fx) {
  upto = positions_.clamp(position, upto);
  if (!reader_.inside)
    fx.deliver(GapNotice{reader_.tag, position.key.publisher, position.key.incarnation, next(position.done),
                         upto, reason, Order::fifo, reader_.id});
  else if (reason == GapReason::lost && position.first_lost == Seq{} && upto > position.retried)
    position.first_lost = next(position.done);
  if (reason == GapReason::lost) reader_.lost_at = now;
  positions_.advance(now, position, upto);
  has_passed_loss_ = has_passed_loss_ || (reason == GapReason::lost && !buffered_.empty());
  causes_.on_advanced(position);
}

// The newest batches are likely to be due last, so they make room. Otherwise live events would fill the
// buffer of a reader that is far behind. A wrong clock only causes a second read.
void ReaderOutput::buffer(const ReadPosition& position, Seq first, const EventRef& bytes, std::uint8_t hops) {
  wire::EventView event;
  if (!reader_.causal || !wire::EventCursor{wire::view_of(bytes.bytes()).events}.next(event)) return;
  const BatchKey key{position.tag, first};
  if (!buffered_.try_emplace(key, Buffered{bytes, hops, event.time_us}).second) return;
  by_time_.emplace(event.time_us, key);
  buffered_bytes_ += bytes.size();
  while (buffered_bytes_ > std::min(reader_.config.reorder_bytes, share_.allowance())) {
    erase(buffered_.find(by_time_.rbegin()->second));
    has_overflowed_ = true;
  }
}

Seq ReaderOutput::unbuffered_upto(const ReadPosition& position, Seq upto) const {
  const auto at = buffered_.upper_bound({position.tag, next(position.done)});
  if (at == buffered_.end() || at->first.first != position.tag) return upto;
  return std::min(upto, Seq{at->first.second.raw() - 1});
}

ReaderOutput::Buffer::iterator ReaderOutput::erase(Buffer::iterator batch) {
  buffered_bytes_ -= batch->second.bytes.size();
  by_time_.erase({batch->second.time_us, batch->first});
  return buffered_.erase(batch);
}

// False: every buffered batch follows a hole, or waits for a cause.
bool ReaderOutput::deliver_oldest(Time now, Effects& fx) {
  std::multimap<std::uint64_t, Buffer::iterator> next_batches;
  for (auto& [key, position] : positions_.all()) {
    auto at = buffered_.upper_bound({position.tag, next(position.done)});
    if (at == buffered_.begin() || (--at)->first.first != position.tag) continue;
    if (positions_.clamp(position, wire::view_of(at->second.bytes.bytes()).last()) > position.done)
      next_batches.emplace(at->second.time_us, at);
  }
  return std::ranges::any_of(next_batches, [&](const auto& entry) {
    const Buffered& held = entry.second->second;
    return try_deliver(now, *positions_.find(entry.second->first.first), wire::view_of(held.bytes.bytes()),
                       held.bytes, held.hops, fx);
  });
}

// The causes of a lost event are unknown, so the publishers' clocks order the events that were held behind
// it.
void ReaderOutput::deliver_buffered(Time now, Effects& fx) {
  if (!reader_.has_room) return;
  while (has_passed_loss_) has_passed_loss_ = deliver_oldest(now, fx);
  while (ReadPosition* position = causes_.next_unblocked()) {
    deliver_buffered(now, *position, fx);
    causes_.unblock_dependents(now, position->tag);
  }
}

void ReaderOutput::deliver_buffered(Time now, ReadPosition& position, Effects& fx) {
  auto at = buffered_.lower_bound({position.tag, Seq{}});
  while (at != buffered_.end() && at->first <= std::pair{position.tag, next(position.done)}) {
    const Buffered& held = at->second;
    const wire::BatchView batch = wire::view_of(held.bytes.bytes());
    if (positions_.clamp(position, batch.last()) > position.done &&
        !try_deliver(now, position, batch, held.bytes, held.hops, fx))
      return;
    at = erase(at);
  }
  causes_.end_wait(now, position);
}

std::size_t ReaderOutput::deliver_cached(Time now, TopicSlot slot, const StreamSet& streams,
                                         const EventCache& cache, Effects& fx) {
  std::size_t delivered = 0;
  for (ReadPosition* position : positions_.next_holes(now)) {
    if (!position->needs_events() || position->request_at > now) continue;
    const auto index = streams.find(position->tag);
    if (!index) continue;
    if (delivered >= bytes_max()) {
      reader_.wake(now + ReaderState::next_turn);
      break;
    }
    cache.each(slot, *index, {next(position->done), position->wanted}, [&](const CachedBatch& cached) {
      if (cached.last <= position->done) return true;  // Batches of one stream can overlap.
      if (cached.first > next(position->done)) position->note_later_event(cached.first);
      if (!try_deliver(now, *position, wire::view_of(cached.bytes.bytes()), cached.bytes, cached.hops, fx))
        return false;
      delivered += cached.bytes.size();
      return position->has_hole() && delivered < bytes_max();
    });
  }
  return delivered;
}

void ReaderOutput::charge_budget(Time now, std::size_t delivered) {
  share_.hold(buffered_bytes_ + delivered);
  if (delivered > 0 && reader_.config.budget) reader_.wake(now + ReaderState::poll_interval);
}

}  // namespace boato
