// SPDX-License-Identifier: Apache-2.0
#include "node/engine/delivery/feed.hpp"

#include <algorithm>

namespace boato {
namespace {

MissedEvents events_of(const FeedTopic& from, const std::shared_ptr<const std::string>& name,
                       const Gap& gap) {
  MissedEvents events{from, name, {}, {Seq{gap.first}, Seq{gap.last}}, gap.stream ? 0 : gap.first};
  if (gap.stream) events.stream = {gap.stream->publisher, Incarnation{gap.stream->incarnation}};
  return events;
}

}  // namespace

void Feed::deliver(const FeedTopic& from, SharedBatch* batch, std::uint32_t index, std::uint32_t count) {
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
  if (!foresight_) return take(from, batch, index, count);
  if (batch->number == 0) return foresee(batch, index, count);
  const std::uint32_t done =
      foresight_->decide(*batch, index, count, [&](std::uint32_t i) { return takes(*batch, i); });
  if (done < count) take(from, batch, index + done, count - done);
}

void Feed::end_past(const FeedTopic& from) {
  past_over_ = true;
  newest_.each([&](SharedBatch* batch, std::uint32_t index) { take(from, batch, index, 1); });
}

void Feed::restart(Start from) {
  newest_.each([](SharedBatch*, std::uint32_t) {});
  backlog_ = {};
  replays_.clear();
  past_over_ = held_up = fenced = false;
  subscription_->restart(from);
}

void Feed::foresee(SharedBatch* batch, std::uint32_t index, std::uint32_t count) {
  if (takes_every_event(*batch)) return foresight_->come(batch, index, count);
  for (std::uint32_t i = index; i < index + count; ++i)
    if (takes(*batch, i)) foresight_->come(batch, i, 1);
}

void Feed::take(const FeedTopic& from, SharedBatch* batch, std::uint32_t index, std::uint32_t count) {
  if (backlog_.empty() && !replays_.contains(from.tag)) {
    subscription_->set_replayable(from.on_disk);
    const std::uint32_t done = offer(batch, index, count);
    if (done == count) return;
    index += done;
    count -= done;
  }
  const Seq first{batch->first + index};
  const MissedEvents events{from,
                            batch->topic,
                            {batch->publisher, Incarnation{batch->incarnation}},
                            {first, Seq{first.raw() + count - 1}},
                            batch->number_of(index)};
  begin_lag(events);
  miss(events);
}

std::uint32_t Feed::offer(SharedBatch* batch, std::uint32_t index, std::uint32_t count) {
  if (takes_every_event(*batch)) return subscription_->offer(batch, index, count, drops_) ? count : 0;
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

void Feed::begin_lag(const MissedEvents& events) {
  if (lags()) return;
  subscription_->set_lagging(true);
  Status status;
  status.kind = Status::Kind::lagging;
  status.topic = *events.name;
  status.behind = events.range.count();
  tell(std::move(status));
}

void Feed::end_lag(const std::string& name) {
  if (lags()) return;
  subscription_->set_lagging(false);
  Status status;
  status.kind = Status::Kind::live;
  status.topic = name;
  tell(std::move(status));
}

void Feed::miss(const MissedEvents& events) {
  if (const auto replay = replays_.find(events.topic.tag); replay != replays_.end())
    return replay->second.add_cached(events);
  const std::vector<MissedEvents> evicted = backlog_.add(events);
  if (evicted.empty()) return;
  if (evicted.front().topic.on_disk)
    begin_replay(evicted.front(), evicted);
  else
    for (const MissedEvents& lost : evicted) lose(lost);
}

void Feed::lose(const MissedEvents& events) {
  if (events.gap_reason) return subscription_->tell(events.as_gap(*events.gap_reason));
  drops_.add(DropReason::subscription_full, *events.name, events.stream.publisher, events.range.count());
  subscription_->tell(events.as_gap(Gap::Reason::overflow));
}

bool Feed::refill(const Find& find) {
  if (backlog_.empty() || !subscription_->begin_refill()) return false;
  for (;;) {
    MissedEvents due = backlog_.front();
    SharedBatch* batch = due.gap_reason ? nullptr : find(due.topic.tag, due.stream, due.range);
    const std::uint64_t first = due.range.first.raw();
    const std::uint64_t held = batch ? std::max(batch->first, first) : due.range.last.raw() + 1;
    std::uint32_t done = 0, count = 0;
    if (held == first) {
      batch->number = due.number;
      batch->numbered = static_cast<std::uint32_t>(first - batch->first);
      count = static_cast<std::uint32_t>(
          std::min<std::uint64_t>(batch->events.size() - batch->numbered, due.range.count()));
      subscription_->set_replayable(due.topic.on_disk);
      done = offer(batch, batch->numbered, count);
      if (done > 0) backlog_.drop_front(Seq{first + done - 1});
    } else if (due.topic.on_disk) {
      begin_replay(due);
    } else {  // the cache drops the oldest first
      due.range.last = Seq{held - 1};
      lose(due);
      backlog_.drop_front(due.range.last);
    }
    if (batch) BatchHome::drop(batch);
    if (done < count) return true;
    if (!backlog_.empty()) continue;
    end_lag(*due.name);
    return true;
  }
}

LogReplay& Feed::begin_replay(const MissedEvents& like, const std::vector<MissedEvents>& oldest) {
  LogReplay& replay = replays_.try_emplace(like.topic.tag, like.topic, like.name).first->second;
  for (const MissedEvents& events : oldest) replay.add(events);
  for (const MissedEvents& events : backlog_.take(like.topic.tag)) replay.add(events);
  return replay;
}

// A replay covers whole ranges, so every gap within a backlog goes through it. It would be told twice
// otherwise.
bool Feed::recover(const FeedTopic& from, const std::shared_ptr<const std::string>& name, const Gap& gap) {
  const bool is_named = !gap.stream || gap.stream->publisher != PeerId{};
  if (!from.on_disk || !is_named || foresight_ || subscription_->options().when_full != WhenFull::lag ||
      (gap.reason == Gap::Reason::not_for_you && !subscription_->shows_filtered()))
    return false;
  const bool may_be_stored = gap.reason == Gap::Reason::lost || gap.reason == Gap::Reason::overflow;
  if (!may_be_stored && !replays_.contains(from.tag) && !backlog_.has(from.tag)) return false;
  const MissedEvents events = events_of(from, name, gap);
  begin_lag(events);
  begin_replay(events).add(events);
  return true;
}

// recover() orders the gaps of a disk topic. A gap of unknown size has no place among the events.
void Feed::tell_in_order(const FeedTopic& from, const std::shared_ptr<const std::string>& name,
                         const Gap& gap) {
  if (from.on_disk || gap.between || !backlog_.has(from.tag)) return tell(gap);
  MissedEvents events = events_of(from, name, gap);
  events.gap_reason = gap.reason;
  miss(events);
}

void Feed::deliver_replayed(TopicTag tag, SharedBatch* batch, std::uint32_t index, std::uint32_t count) {
  const std::uint64_t number = batch->number_of(index), expected = replays_.at(tag).next_number();
  if (expected > 0 && number > expected) {  // a reader from number 1 starts at the oldest event in silence
    const ReaderId id = replays_.at(tag).reader();
    tell_replayed(tag, {*batch->topic, std::nullopt, expected, number - 1, Gap::Reason::expired});
    if (!replays_with(tag, id)) return;
  }
  const std::uint64_t first = expected > 0 ? number : batch->first + index;
  const auto stream = expected > 0
                          ? std::nullopt
                          : std::optional{StreamKey{batch->publisher, Incarnation{batch->incarnation}}};
  const auto passed = replays_.at(tag).pass(stream, {Seq{first}, Seq{first + count - 1}});
  if (!passed) return;
  // The reader pauses when the queue is half full, so the queue takes what is on its way.
  subscription_->keep_all();
  offer(batch, index + static_cast<std::uint32_t>(passed->first.raw() - first),
        static_cast<std::uint32_t>(passed->count()));
  subscription_->keep_all(false);
  end_replay_if_done(tag, *batch->topic);
}

void Feed::tell_replayed(TopicTag tag, Gap gap) {
  std::optional<StreamKey> stream;
  if (gap.stream) stream = StreamKey{gap.stream->publisher, Incarnation{gap.stream->incarnation}};
  const auto passed = replays_.at(tag).pass(stream, {Seq{gap.first}, Seq{gap.last}});
  if (!passed) return;
  gap.first = passed->first.raw();
  gap.last = passed->last.raw();
  if (gap.stream) gap.stream->seq = gap.first;
  if (gap.reason == Gap::Reason::not_for_you)
    pass_over(gap);
  else
    tell(gap);
  end_replay_if_done(tag, gap.topic);
}

void Feed::abandon_replay(TopicTag tag) {
  const auto replay = replays_.find(tag);
  if (replay == replays_.end()) return;
  const std::vector<MissedEvents> lost = replay->second.take_cuts();
  for (const MissedEvents& events : lost) lose(events);
  end_replay_if_done(tag, *lost.front().name);
}

void Feed::end_replay_if_done(TopicTag tag, const std::string& name) {
  if (!replays_.at(tag).done()) return;
  const std::vector<MissedEvents> later = replays_.extract(tag).mapped().take_cached();
  for (const MissedEvents& events : later) miss(events);
  end_lag(name);
}

}  // namespace boato
