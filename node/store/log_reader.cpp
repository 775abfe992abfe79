// SPDX-License-Identifier: Apache-2.0
#include "node/store/log_reader.hpp"

#include "node/store/packed_row.hpp"
#include "node/store/schema.hpp"

#include <algorithm>
#include <chrono>
#include <limits>

namespace boato {

namespace {

void add_batches(const EventRow& row, StoredBatch whole, Slice& slice) {
  const std::vector<RowBatch> parts = batches_of(row, whole.bytes);
  if (parts.size() == 1) return slice.batches.push_back(std::move(whole));
  for (const RowBatch& part : parts)
    slice.batches.push_back({row.at,
                             whole.publisher,
                             whole.incarnation,
                             part.first,
                             part.count,
                             part.time_us,
                             {part.bytes.begin(), part.bytes.end()}});
}

}  // namespace

class LogReader::Budget {
 public:
  explicit Budget(const SliceLimits& limits) : limits_{limits}, until_{Clock::now() + limits.time_max} {}
  // Whether one more row of this many bytes may be taken.
  bool take(std::size_t bytes) {
    const bool room = rows_ == 0 || (rows_ < limits_.rows_max && bytes_ + bytes <= limits_.bytes_max &&
                                     Clock::now() < until_);
    ++rows_;
    bytes_ += bytes;
    return room;
  }

  // Counts the batches that follow the first one of a packed row. Returns the end of those that fit.
  std::size_t take_rest(const Slice& slice, std::size_t first) {
    std::size_t end = first + 1;
    for (; end < slice.batches.size(); ++end) {
      bytes_ += slice.batches[end - 1].bytes.size();
      if (rows_++ >= limits_.rows_max || bytes_ > limits_.bytes_max) break;
    }
    return end;
  }

 private:
  using Clock = std::chrono::steady_clock;
  const SliceLimits& limits_;
  const Clock::time_point until_;
  std::size_t rows_ = 0, bytes_ = 0;
};

LogReader::LogReader(std::string folder, const char* vfs) : folder_{std::move(folder)}, vfs_{vfs} { open(); }

void LogReader::open() {
  db_ = open_to_read(folder_, vfs_);
  find_topic_ = {db_,
                 "SELECT topics.id FROM topics JOIN logs ON logs.id = topics.log WHERE logs.domain = ?1 AND "
                 "logs.generation = ?2 AND topics.topic = ?3"};
  find_stream_ = {db_,
                  "SELECT id, held, floor FROM streams WHERE topic = ?1 AND publisher = ?2 AND incarnation "
                  "= ?3"};
  stream_by_id_ = {db_,
                   "SELECT streams.topic, topics.topic, publisher, incarnation FROM streams JOIN topics ON "
                   "topics.id = streams.topic WHERE streams.id = ?1"};
  arrived_ = {db_,
              "SELECT at FROM events INDEXED BY by_topic WHERE topic = ?1 AND state = 0 AND at >= ?2 ORDER "
              "BY at"};
  backwards_ = {db_,
                "SELECT at FROM events INDEXED BY by_topic WHERE topic = ?1 AND state = 0 ORDER BY at DESC"};
  before_ = {db_,
             "SELECT first FROM events INDEXED BY by_stream WHERE stream = ?1 AND first <= ?2 ORDER BY first "
             "DESC LIMIT 1"};
  entries_ = {db_,
              "SELECT at, first, count, digest FROM events INDEXED BY by_stream WHERE stream = ?1 AND "
              "first >= ?2 ORDER BY first"};
  event_ = {db_, ("SELECT " + std::string{event_columns} + ", bytes FROM events WHERE at = ?1").c_str()};
  last_values_ = {db_,
                  "SELECT topic, key, at, place, \"check\" FROM last_values WHERE topic = ?1 AND key >= ?2 "
                  "ORDER BY key"};
}

LogReader::Snapshot::Snapshot(LogReader& reader) : reader_{reader} {
  if (reader_.db_.trouble() != Trouble::none) reader_.open();
  if (!reader_.available_) reader_.db_.fail(Trouble::failed, "the database is behind its write-ahead log");
  reader_.places_.clear();  // a new stream can have the row ID of a deleted one
  reader_.db_.run("BEGIN");
}

LogReader::Snapshot::~Snapshot() {
  for (Statement* s :
       {&reader_.find_topic_, &reader_.find_stream_, &reader_.stream_by_id_, &reader_.arrived_,
        &reader_.backwards_, &reader_.before_, &reader_.entries_, &reader_.event_, &reader_.last_values_})
    s->end();
  reader_.payloads_.close();
  reader_.db_.run("COMMIT");
}

Errc LogReader::trouble(Errc none) {
  if (db_.trouble() == Trouble::none) return none;
  return db_.trouble() == Trouble::damaged ? lost() : Errc::internal;
}

Errc LogReader::lost() {
  lost_ = true;
  return Errc::conflict;
}

std::optional<RowId> LogReader::topic_id(const TopicPath& path) {
  if (!find_topic_.first(view(path.log.domain), path.log.generation, view(path.topic))) return std::nullopt;
  const RowId id = find_topic_.u64(0);
  find_topic_.end();
  return id;
}

const LogReader::Place* LogReader::place_of(RowId stream) {
  const auto known = places_.find(stream);
  if (known != places_.end()) return &known->second;
  Place place;
  if (!stream_by_id_.first(stream)) return nullptr;
  place.topic = stream_by_id_.u64(0);
  const bool whole =
      stream_by_id_.array(1, place.name.topic.raw) && stream_by_id_.array(2, place.name.publisher.raw);
  place.name.incarnation = Incarnation{stream_by_id_.u64(3)};
  stream_by_id_.end();
  return whole ? &places_.emplace(stream, place).first->second : nullptr;
}

LogReader::Got LogReader::fetch(RowId at, EventRow& row, StoredBatch& out) {
  if (!event_.first(at)) return db_.trouble() == Trouble::none ? Got::other : Got::trouble;
  const bool good = boato::take(event_, row) && row.at == at;
  Got got = Got::bad;
  if (good && row.state == RowState::expired) {
    got = Got::gone;
  } else if (const Place* place = good ? place_of(row.stream) : nullptr; place != nullptr) {
    auto bytes = payloads_.read(event_, 13, row.size);
    if (!bytes) {
      got = Got::trouble;
    } else if (bytes->size() == row.size &&
               has_digest(place->name, row.first, row.count, *bytes, row.digest)) {
      got = Got::good;
      out = {at,       place->name.publisher, place->name.incarnation, row.first, row.count,
             row.time, std::move(*bytes)};
    }
  }
  event_.end();
  return db_.trouble() == Trouble::none ? got : Got::trouble;
}

bool LogReader::take(RowId at, RowId topic, const IndexEntry* expected, RowId stream, Slice& slice,
                     Errc& why) {
  EventRow row;
  StoredBatch batch;
  switch (fetch(at, row, batch)) {
    case Got::good:
      if (row.topic != topic ||
          (expected != nullptr && (row.stream != stream || row.range() != expected->range())))
        return why = lost(), false;
      add_batches(row, std::move(batch), slice);
      return true;
    case Got::gone:
      if (const Place* place = place_of(row.stream); place != nullptr)
        slice.gone.push_back(
            {slice.batches.size(), place->name.publisher, place->name.incarnation, row.range()});
      return true;
    case Got::other: return why = lost(), false;
    case Got::trouble: return why = trouble(), false;
    case Got::bad: break;
  }
  // What the index says of it tells which numbers are faulty.
  if (expected != nullptr) {
    if (const Place* place = place_of(stream); place != nullptr)
      slice.faulty.push_back({place->name.publisher, place->name.incarnation, expected->range(), stream, at});
    faults_.push_back(at);
    return true;
  }
  // Rare, so without an index: the whole of by_stream is looked through.
  Statement by_place{
      db_, "SELECT at, first, count, digest, stream FROM events INDEXED BY by_stream WHERE at = ?1"};
  if (!by_place.first(at)) return why = db_.trouble() == Trouble::none ? lost() : trouble(), false;
  const IndexEntry entry = take_entry(by_place);
  const RowId of = by_place.u64(4);
  const Place* place = place_of(of);
  if (place == nullptr || place->topic != topic || entry.count == 0) return why = lost(), false;
  slice.faulty.push_back({place->name.publisher, place->name.incarnation, entry.range(), of, at});
  faults_.push_back(at);
  return true;
}

LogReader::Answer<Slice> LogReader::arrived(const TopicPath& path, RowId from, const SliceLimits& limits) {
  Slice slice;
  from = std::min(from, number_max.raw());  // somebody else may have chosen it
  slice.next = from;
  Errc why = Errc::internal;
  {
    const Snapshot snapshot{*this};
    const auto topic = topic_id(path);
    if (!topic) return trouble(Errc::no_such);
    Budget budget{limits};
    bool row = arrived_.first(*topic, from);
    for (; row; row = arrived_.next()) {
      const RowId at = arrived_.u64(0);
      if (!budget.take(slice.batches.empty() ? 0 : slice.batches.back().bytes.size())) break;
      const std::size_t before = slice.batches.size();
      if (!take(at, *topic, nullptr, 0, slice, why)) return why;
      budget.take_rest(slice, before);  // A place names a whole row.
      slice.next = at + 1;
    }
    slice.end = !row;
  }
  if (db_.trouble() != Trouble::none) return trouble();
  return slice;
}

LogReader::Answer<Slice> LogReader::stream(const StreamName& name, const LogName& log, Seq from,
                                           const SliceLimits& limits) {
  Slice slice;
  from = std::min(from, number_max);  // somebody else may have chosen it
  slice.next = from.raw();
  Errc why = Errc::internal;
  {
    const Snapshot snapshot{*this};
    const auto topic = topic_id({log, name.topic});
    if (!topic || !find_stream_.first(*topic, view(name.publisher), name.incarnation.raw()))
      return trouble(Errc::no_such);
    const RowId id = find_stream_.u64(0);
    const Seq held{find_stream_.u64(1)}, floor{find_stream_.u64(2)};
    // The batch that holds `from` may begin before it.
    const Seq begin = before_.first(id, from.raw()) ? Seq{before_.u64(0)} : from;
    Seq end = std::max(floor, Seq{begin.raw() - 1});
    Budget budget{limits};
    bool row = entries_.first(id, begin.raw());
    for (; row; row = entries_.next()) {
      const IndexEntry entry = take_entry(entries_);
      const Seq last = entry.range().last;
      if (last <= floor && !limits.below_floor) continue;
      // Under the frontier there are no holes: what is not there was lost.
      if (entry.first > next(end) && end < held) return lost();
      end = std::max(end, last);
      if (last < from) continue;
      if (entry.first > limits.upto) {
        slice.next = entry.first.raw();
        break;
      }
      if (!budget.take(slice.batches.empty() ? 0 : slice.batches.back().bytes.size())) break;
      const std::size_t before = slice.batches.size();
      if (!take(entry.at, *topic, &entry, id, slice, why)) return why;
      slice.next = last.raw() + 1;
      // A packed row can reach beyond the question at both ends.
      auto& batches = slice.batches;
      batches.erase(batches.begin(), std::ranges::find_if(batches, [&](const StoredBatch& b) {
                      return b.first.raw() + b.count > from.raw();
                    }));
      const std::size_t fitting = budget.take_rest(slice, before);
      while (batches.size() > fitting || (batches.size() > before && batches.back().first > limits.upto)) {
        slice.next = batches.back().first.raw();
        batches.pop_back();
      }
      if (slice.next <= last.raw()) break;
    }
    if (!row && end < held) return db_.trouble() == Trouble::none ? lost() : trouble();
    slice.end = !row;
  }
  if (db_.trouble() != Trouble::none) return trouble();
  return slice;
}

LogReader::Answer<LastValueSlice> LogReader::last_values(const TopicPath& path,
                                                         const std::optional<std::string>& after,
                                                         const SliceLimits& limits) {
  LastValueSlice values;
  Errc why = Errc::internal;
  {
    const Snapshot snapshot{*this};
    const auto topic = topic_id(path);
    if (!topic) return trouble(Errc::no_such);
    Slice slice;
    Budget budget{limits};

    bool row = last_values_.first(*topic, std::string_view{after ? *after : std::string_view{}});
    for (; row; row = last_values_.next()) {
      LastValueRow value;
      if (!boato::take(last_values_, value)) return lost();
      if (value.key == after) continue;
      // A reader continues behind the last key, so a slice needs one. An empty key asks for the first slice.
      if (!budget.take(slice.batches.empty() ? 0 : slice.batches.back().bytes.size()) &&
          !values.values.empty() && !values.values.back().key.empty())
        break;
      slice.batches.clear();
      if (!take(value.at, *topic, nullptr, 0, slice, why)) return why;
      if (slice.batches.empty()) continue;
      // Of a packed row, only the last event can be a last value.
      const StoredBatch& batch = slice.batches.back();
      values.values.push_back(
          {value.key, slice.batches.size() > 1 ? static_cast<std::uint16_t>(batch.count - 1) : value.index,
           batch});
    }
    values.end = !row;
    if (!after && values.values.empty() && slice.faulty.empty() && !row && backwards_.first(*topic)) {
      if (!take(backwards_.u64(0), *topic, nullptr, 0, slice, why)) return why;
      if (!slice.batches.empty())
        values.values.push_back(
            {"", static_cast<std::uint16_t>(slice.batches.back().count - 1), slice.batches.back()});
    }
    values.faulty = std::move(slice.faulty);
  }
  if (db_.trouble() != Trouble::none) return trouble();
  return values;
}

LogReader::Answer<std::vector<NumberTable::Row>> LogReader::numbers(const TopicPath& channel,
                                                                    std::uint64_t generation,
                                                                    std::uint64_t from,
                                                                    std::size_t bytes_max) {
  const Snapshot snapshot{*this};
  const auto topic = topic_id(channel);
  if (!topic) return trouble(Errc::no_such);
  auto rows = NumberTable{db_}.read(*topic, channel.topic, generation, from, bytes_max);
  if (db_.trouble() != Trouble::none) return trouble();
  return rows;
}

}  // namespace boato
