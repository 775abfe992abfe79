// SPDX-License-Identifier: Apache-2.0
#include "node/host/delivery/feed.hpp"

#include <algorithm>

namespace boato {

void Feed::deliver(TopicTag topic_tag, Order order, SharedBatch* batch, std::uint32_t index,
                   std::uint32_t count) {
  received = true;
  if (last_value_gate.in_use()) {
    const std::uint32_t dropped = last_value_gate.dropped(*batch, index, count);
    if (dropped == count) return;
    index += dropped;
    count -= dropped;
  }
  // In other orders replicas know these events by themselves.
  if (batch->number > 0 && !past_over_ && subscription_->options().from.kind() == Start::Kind::last)
    return newest_.add(batch, index, count);  // each of them is looked at when it is handed out
  if (!foresight_) return take(topic_tag, order, batch, index, count);
  if (batch->number == 0) return foresee(batch, index, count);
  const std::uint32_t done =
      foresight_->decide(*batch, index, count, [&](std::uint32_t i) { return takes(*batch, i); });
  if (done < count) take(topic_tag, order, batch, index + done, count - done);
}

void Feed::end_past(TopicTag topic_tag, Order order) {
  past_over_ = true;
  newest_.each([&](SharedBatch* batch, std::uint32_t index) { take(topic_tag, order, batch, index, 1); });
}

void Feed::restart(Start from) {
  newest_.each([](SharedBatch*, std::uint32_t) {});
  streams_.clear();
  past_over_ = held_up = false;
  subscription_->restart(from);
}

void Feed::foresee(SharedBatch* batch, std::uint32_t index, std::uint32_t count) {
  if (!filter_ && !batch->aimed && takes_all_of(*batch)) return foresight_->come(batch, index, count);
  for (std::uint32_t i = index; i < index + count; ++i)
    if (takes(*batch, i)) foresight_->come(batch, i, 1);
}

void Feed::take(TopicTag topic_tag, Order order, SharedBatch* batch, std::uint32_t index,
                std::uint32_t count) {
  if (!lags()) {
    const std::uint32_t done = offer(batch, index, count);
    if (done == count) return;
    index += done;
    count -= done;
  }
  const Seq first{batch->first + index};
  const bool begins = !lags();
  miss(topic_tag, order, *batch, {first, Seq{first.raw() + count - 1}});
  if (!begins) return;
  subscription_->set_lagging(true);
  Status status;
  status.kind = Status::Kind::lagging;
  status.topic = *batch->topic;
  status.behind = count;
  tell(std::move(status));
}

std::uint32_t Feed::offer(SharedBatch* batch, std::uint32_t index, std::uint32_t count) {
  if (!filter_ && !batch->aimed && takes_all_of(*batch))
    return subscription_->offer(batch, index, count, drops_) ? count : 0;
  bool wanted = count > 0 && takes(*batch, index);
  for (std::uint32_t done = 0, run = 0; done < count; done += run) {
    bool next = wanted;
    for (run = 1; done + run < count; ++run) {
      next = takes(*batch, index + done + run);
      if (next != wanted) break;
    }
    const bool taken =
        wanted ? subscription_->offer(batch, index + done, run, drops_) : skip(*batch, index + done, run);
    if (!taken) return done;
    wanted = next;
  }
  return count;
}

bool Feed::skip(SharedBatch& batch, std::uint32_t index, std::uint32_t count) {
  if (!subscription_->pass_over(batch, index, count, drops_)) return false;
  batch.home->count_filtered(count);
  return true;
}

void Feed::miss(TopicTag topic_tag, Order order, const SharedBatch& batch, SeqRange range) {
  const StreamKey key{batch.publisher, Incarnation{batch.incarnation}};
  const auto same = [&](const Stream& s) { return s.topic == topic_tag && s.key == key; };
  const std::uint64_t number = batch.number_of(static_cast<std::uint32_t>(range.first.raw() - batch.first));
  // One stream after another would break an order that spans them: there each turn is a place of its own.
  const bool spans = order != Order::none && order != Order::fifo;
  auto stream = std::ranges::find_if(streams_, same);
  if (spans) {
    const bool goes_on =
        !streams_.empty() && same(streams_.back()) && streams_.back().number_of(range.first) == number;
    stream = goes_on ? std::prev(streams_.end()) : streams_.end();
  }
  if (stream == streams_.end()) {
    if (spans && streams_.size() >= turns_max) {
      for (const SeqRange& oldest : streams_.front().missed.ranges()) lose(streams_.front(), oldest);
      streams_.pop_front();
    }
    streams_.push_back({topic_tag, key, {}, *batch.topic, number, range.first});
    stream = std::prev(streams_.end());
  }
  if (!stream->missed.add(range)) lose(*stream, range);
}

void Feed::lose(const Stream& stream, SeqRange range) {
  Gap gap;
  gap.topic = stream.name;
  gap.first = range.first.raw();
  gap.last = range.last.raw();
  if (const std::uint64_t number = stream.number_of(range.first); number > 0) {
    gap.last = number + range.count() - 1;
    gap.first = number;
  } else {
    gap.stream = EventId{stream.key.publisher, stream.key.incarnation.raw(), gap.first};
  }
  gap.reason = Gap::Reason::overflow;
  drops_.add(DropReason::subscription_full, stream.name, stream.key.publisher, range.count());
  subscription_->tell(std::move(gap));
}

bool Feed::refill(const Find& find) {
  if (!lags() || !subscription_->begin_refill()) return false;
  bool any = false;
  while (!streams_.empty()) {
    Stream& stream = streams_.front();
    any = true;
    if (!refill(stream, find)) return true;
    const std::string name = stream.name;
    streams_.pop_front();
    if (!streams_.empty()) continue;
    subscription_->set_lagging(false);
    Status status;
    status.kind = Status::Kind::live;
    status.topic = name;
    tell(std::move(status));
  }
  return any;
}

// True: the stream has caught up. False: the queue is full again.
bool Feed::refill(Stream& stream, const Find& find) {
  while (!stream.missed.empty()) {
    const SeqRange due = stream.missed.ranges().front();
    SharedBatch* batch = find(stream.topic, stream.key, due);
    const std::uint64_t held = batch ? std::max(batch->first, due.first.raw()) : due.last.raw() + 1;
    if (held > due.first.raw()) {  // the cache drops the oldest first
      const SeqRange lost{due.first, Seq{held - 1}};
      lose(stream, lost);
      stream.missed.drop_upto(lost.last);
      if (batch) BatchHome::drop(batch);
      continue;
    }
    const std::uint64_t last = std::min(batch->first + batch->events.size() - 1, due.last.raw());
    const auto index = static_cast<std::uint32_t>(due.first.raw() - batch->first);
    const auto count = static_cast<std::uint32_t>(last - due.first.raw() + 1);
    batch->number = stream.number_of(due.first);
    batch->numbered = index;
    const std::uint32_t done = offer(batch, index, count);
    BatchHome::drop(batch);
    if (done > 0) stream.missed.drop_upto(Seq{due.first.raw() + done - 1});
    if (done < count) return false;
  }
  return true;
}

}  // namespace boato
