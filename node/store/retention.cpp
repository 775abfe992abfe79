// SPDX-License-Identifier: Apache-2.0
// What the store lets go: by age, bytes and number of events in order of arrival, and what has a time of its
// own. The floor of a stream rises with the last number that went, and everything under it goes with it, so
// what is promised is always a suffix. The last value of each key outlives age and number, not bytes; the
// newest batch of a topic stays in any case. What an index names is looked at before it goes: the row itself
// says its topic, its state and its time.
#include "node/store/log_store.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t rows_max = 512;  // let go in one transaction, so that it stays short
constexpr std::uint64_t bytes_per_row = std::uint64_t{32} << 10;  // a larger row counts as several

std::uint64_t rows_always_kept(const TopicRow& topic) { return topic.retain.evicts_newest ? 0 : 1; }

bool over(const EventRow& row, std::uint64_t clock) {
  return row.state != RowState::expired && row.expires > 0 && row.expires <= clock;
}

}  // namespace

void LogStore::retain() {
  std::size_t budget = rows_max;
  const std::uint64_t clock = book_.store.clock;
  if (next_expiry_ <= clock) {
    expire(budget);
    next_expiry_ = tables_.next_expiry().value_or(number_max.raw());
  }
  while (const auto id = budget > 0 ? schedule_.first_due(clock) : std::nullopt) {
    TopicRow& topic = book_.topic(*id);
    const std::uint64_t size = topic.size;
    if (retain(topic))
      budget -= std::min<std::uint64_t>(budget, 1 + (size - std::min(size, topic.size)) / bytes_per_row);
    else if (topic.retain.age.count() > 0 && topic.rows > rows_always_kept(topic))
      schedule_.set(*id, std::max(topic.due, clock + 1));
    else
      schedule_.remove(*id);
  }
  retaining_ = budget == 0;
  if (!retaining_) erase_dropped_logs();
}

void LogStore::on_freed(RowId at, std::uint64_t size) {
  shrinker_.on_freed(size);
  segments_.on_freed(at, size);
}

// Some cursor has not passed it.
bool LogStore::needed(const TopicRow& topic, const StreamRow& stream, Seq last) const {
  if (!topic.retain.held) return false;
  const auto hold = holds_.find(topic.id);
  if (hold == holds_.end()) return true;  // nobody has said yet what cursors need
  if (!hold->second) return false;
  const auto passed = hold->second->find({stream.publisher, stream.incarnation});
  return passed == hold->second->end() || passed->second < last;
}

bool LogStore::retain(TopicRow& topic) {
  const Retention& limit = topic.retain;
  const bool heavy = limit.bytes > 0 && topic.size > limit.bytes;
  const bool many = limit.events > 0 && topic.events > limit.events;
  if (!heavy && !many && (limit.age.count() == 0 || book_.store.clock < topic.due)) return false;
  if (heavy) {
    // Last values under the floors are the oldest of all.
    if (const auto at = tables_.oldest(topic.id, RowState::last_value, 0)) return drop(topic, *at), true;
  }
  if (topic.rows <= rows_always_kept(topic)) return false;
  // A row that does not check says nothing of its age, and is let go with what comes after it.
  for (RowId from = 0;;) {
    const auto at = tables_.oldest(topic.id, RowState::held, from);
    if (!at) return false;
    const auto found = tables_.find(*at);
    const bool as_told = found && found->good && found->row.state == RowState::held;
    StreamRow* stream = as_told ? book_.find_stream(found->row.stream) : nullptr;
    if (stream == nullptr || stream->topic != topic.id) {
      from = *at + 1;
      continue;
    }
    const std::uint64_t age = book_.store.clock - std::min(book_.store.clock, found->row.stored);
    const bool old = limit.age.count() > 0 && age > static_cast<std::uint64_t>(limit.age.count());
    const bool newest = topic.rows == 1;
    if (!old && (newest || (!heavy && !many))) {
      topic.due = found->row.stored + static_cast<std::uint64_t>(limit.age.count());
      return false;
    }
    if (many && !heavy && !old && topic.events - found->row.count < limit.events) return false;
    if (!heavy && needed(topic, *stream, found->row.last())) {
      topic.due = number_max.raw();  // until HoldFrom says more
      return false;
    }
    if (heavy) tables_.drop_last_values(*at);
    if (newest && !heavy && !tables_.is_last_value(*at))
      tables_.save(LastValueRow{topic.id, "", *at, static_cast<std::uint16_t>(found->row.count - 1)});
    raise_floor(*stream, found->row.last());
    return true;
  }
}

std::vector<FloorRaised> LogStore::take_floors() {
  std::vector<FloorRaised> floors;
  for (const auto& [id, floor] : std::exchange(committed_floors_, {}))
    if (const StreamRow* stream = book_.find_stream(id);
        stream && !is_dropped(book_.log(book_.topic(stream->topic).log).name))
      floors.push_back({book_.topic(stream->topic).topic, stream->publisher, stream->incarnation, floor});
  return floors;
}

Duration LogStore::due() {
  const std::uint64_t soonest = std::min(next_expiry_, schedule_.next_time().value_or(number_max.raw()));
  if (soonest == number_max.raw()) return Duration{0};
  return Duration{static_cast<Duration::rep>(std::max(soonest, book_.store.clock + 1) - book_.store.clock)};
}

void LogStore::raise_floor(StreamRow& stream, Seq floor) {
  if (floor <= stream.floor) return;
  std::vector<IndexEntry> passed;
  // What begins above the floor stays: a stream of a million batches is not walked for one.
  tables_.each_entry(stream.id, stream.floor, floor, [&](const IndexEntry& entry) {
    if (entry.range().last <= floor)
      passed.push_back(entry);
    else if (entry.first <= floor)
      floor = Seq{entry.first.raw() - 1};  // a floor stands between batches
  });
  for (const IndexEntry& entry : passed) pass(stream, entry);
  stream.floor = floor;
  risen_[stream.id] = floor;
  if (stream.held < floor) {
    stream.held = floor;
    stream.above.drop_upto(floor);
    if (!stream.above.empty() && stream.above.ranges().front().first == next(floor)) {
      stream.held = stream.above.ranges().front().last;
      stream.above.drop_upto(stream.held);
    }
  }
  book_.touch(stream);
}

void LogStore::pass(StreamRow& stream, const IndexEntry& entry) {
  TopicRow& topic = book_.topic(stream.topic);
  EventRow row;
  row.at = entry.at;
  row.first = entry.first;
  row.count = entry.count;
  row.digest = entry.digest;
  stream.remove(row);
  damage_.forget(stream, entry.range());
  const auto found = tables_.find(entry.at);
  const bool stub = found && found->good && found->row.state == RowState::expired;
  if (stub) return tables_.drop_event(entry.at);
  // Of a row that does not check, its size is what the topic would have counted if it did: the column, or as
  // near to it as the damage leaves.
  if (found) row.size = std::min(found->row.size, topic.size);
  topic.remove(row);
  book_.touch(topic);
  counts_.expired += entry.count;
  indexer_.on_change(topic, entry.count);
  if (found && found->good && tables_.is_last_value(entry.at)) {
    EventRow kept = found->row;
    kept.state = RowState::last_value;
    tables_.save_state(kept);
    topic.size += kept.size;
  } else {
    on_freed(entry.at, row.size);
    tables_.drop_last_values(entry.at);
    tables_.drop_event(entry.at);
  }
}

// A row under the floor that no key needs any more goes.
void LogStore::unpin(RowId at) {
  const auto found = tables_.find(at);
  if (!found || !found->good || found->row.state != RowState::last_value || tables_.is_last_value(at)) return;
  if (TopicRow* topic = book_.find_topic(found->row.topic)) drop(*topic, at);
}

// Lets a last value under the floor go.
void LogStore::drop(TopicRow& topic, RowId at) {
  const auto found = tables_.find(at);
  if (found) topic.size -= std::min(found->row.size, topic.size);
  if (found) on_freed(at, found->row.size);
  if (StreamRow* stream = found && found->good ? book_.find_stream(found->row.stream) : nullptr)
    damage_.forget(*stream, found->row.range());
  book_.touch(topic);
  tables_.drop_last_values(at);
  tables_.drop_event(at);
}

void LogStore::expire(std::size_t& budget) {
  std::size_t bad =
      0;  // rows that do not check stand first for ever: what they say of their end is not trusted
  for (; budget > 0; --budget) {
    const auto at = tables_.next_expired(book_.store.clock, bad);
    if (!at) return;
    const auto found = tables_.find(*at);
    TopicRow* of = found && found->good ? book_.find_topic(found->row.topic) : nullptr;
    if (of == nullptr || !over(found->row, book_.store.clock)) {
      ++bad;
      continue;
    }
    EventRow row = found->row;
    TopicRow& topic = *of;
    if (row.state == RowState::last_value) {
      drop(topic, *at);
      continue;
    }
    topic.remove(row);
    book_.touch(topic);
    counts_.expired += row.count;
    on_freed(*at, row.size);
    tables_.drop_last_values(*at);
    row.state = RowState::expired;
    row.size = 0;
    tables_.save_state(row);
  }
}

}  // namespace boato
