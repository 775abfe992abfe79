// SPDX-License-Identifier: Apache-2.0
// Of the reader: what there is, and where a replay begins.
#include "node/store/ended_table.hpp"
#include "node/store/log_reader.hpp"
#include "node/store/orders.hpp"

#include <algorithm>
#include <array>

namespace boato {

std::optional<std::pair<RowId, std::uint64_t>> LogReader::peak_from(RowId topic, RowId from) {
  for (bool row = arrived_.first(topic, from); row; row = arrived_.next()) {
    const RowId at = arrived_.u64(0);
    // A row that does not check has no peak to go by; the next one will do.
    if (event_.first(at)) {
      EventRow event;
      const bool good = boato::take(event_, event);
      event_.end();
      if (good) return std::pair{at, event.peak};
    }
  }
  return std::nullopt;
}

LogReader::Answer<RowId> LogReader::place_of_time(const TopicPath& path, std::uint64_t time_us) {
  const Snapshot snapshot{*this};
  const auto topic = topic_id(path);
  if (!topic) return trouble(Errc::no_such);
  RowId low = 0, high = 0;
  if (backwards_.first(*topic)) high = std::min(backwards_.u64(0), number_max.raw() - 1) + 1;
  backwards_.end();
  // Peaks rise along the places: the first place that reaches the time, by halves.
  while (low < high) {
    const RowId middle = low + (high - low) / 2;
    const auto found = peak_from(*topic, middle);
    arrived_.end();
    if (!found || found->second >= time_us) {
      high = middle;
    } else {
      low = found->first + 1;
    }
  }
  if (db_.trouble() != Trouble::none) return trouble();
  return low;
}

LogReader::Answer<TailStart> LogReader::place_of_last(const TopicPath& path, std::uint64_t events) {
  const Snapshot snapshot{*this};
  const auto topic = topic_id(path);
  if (!topic) return trouble(Errc::no_such);
  TailStart start;
  std::uint64_t seen = 0;
  for (bool row = backwards_.first(*topic); row; row = backwards_.next()) {
    const RowId at = backwards_.u64(0);
    if (start.at <= 1) start.at = at + 1;  // none at all: one past the newest
    if (seen >= events) break;
    EventRow event;
    if (!event_.first(at)) break;
    if (!boato::take(event_, event)) {  // Its count is unknown, and an earlier start omits nothing.
      faults_.push_back(at);
      event.count = 1;
    }
    event_.end();
    start.at = at;
    seen += event.count;
  }
  backwards_.end();
  start.skip = seen > events ? seen - events : 0;
  if (db_.trouble() != Trouble::none) return trouble();
  return start;
}

LogReader::Answer<std::vector<LogReader::Beginning>> LogReader::beginnings(const TopicPath& path,
                                                                           RowId from) {
  std::vector<Beginning> beginnings;
  {
    const Snapshot snapshot{*this};
    const auto topic = topic_id(path);
    if (!topic) return trouble(Errc::no_such);
    Statement firsts{db_,
                     "SELECT streams.publisher, streams.incarnation, min(events.first) FROM streams JOIN "
                     "events INDEXED BY by_stream ON events.stream = streams.id WHERE streams.topic = ?1 AND "
                     "events.at >= ?2 GROUP BY streams.id"};
    for (bool row = firsts.first(*topic, std::min(from, number_max.raw())); row; row = firsts.next()) {
      Beginning& beginning = beginnings.emplace_back();
      if (!firsts.array(0, beginning.publisher.raw)) return lost();
      beginning.incarnation = Incarnation{firsts.u64(1)};
      beginning.first = Seq{firsts.u64(2)};
    }
  }
  if (db_.trouble() != Trouble::none) return trouble();
  std::ranges::sort(beginnings, {}, [](const Beginning& b) { return std::pair{b.publisher, b.incarnation}; });
  return beginnings;
}

LogReader::Answer<std::vector<KeptLog>> LogReader::logs() {
  std::vector<KeptLog> logs;
  std::map<RowId, std::size_t> place;
  bool whole = true;
  {
    const Snapshot snapshot{*this};
    Tables tables{db_};
    tables.each_log([&](LogRow& log, bool good) {
      whole = whole && good;
      place[log.id] = logs.size();
      logs.push_back({log.name, std::move(log.meta), {}});
    });
    tables.each_cursor([&](RowId log, DurableCursor&& cursor, bool good) {
      whole = whole && good && place.contains(log);
      if (whole) logs[place[log]].cursors.push_back(std::move(cursor));
    });
  }
  if (db_.trouble() != Trouble::none) return trouble();
  if (!whole) return lost();  // a cursor that is left out would begin anew
  return logs;
}

LogReader::Answer<std::vector<std::vector<std::byte>>> LogReader::orders(const LogName& name) {
  const Snapshot snapshot{*this};
  std::optional<RowId> id;
  Tables{db_}.each_log([&](const LogRow& log, bool good) {
    if (good && log.name == name) id = log.id;
  });
  if (!id) return trouble(Errc::no_such);
  auto records = read_orders(db_, *id);
  if (db_.trouble() != Trouble::none) return trouble();
  if (!records) return Errc::conflict;  // of this log alone: its voter has lost its memory, the store nothing
  return std::move(*records);
}

LogReader::Answer<std::vector<KeptTopic>> LogReader::topics() {
  std::vector<KeptTopic> topics;
  {
    const Snapshot snapshot{*this};
    Tables tables{db_};
    std::map<RowId, LogName> names;
    tables.each_log([&](const LogRow& log, bool good) {
      if (good) names.emplace(log.id, log.name);
    });
    tables.each_topic([&](const TopicRow& topic, bool good) {
      if (good && names.contains(topic.log))
        topics.push_back({{names[topic.log], topic.topic}, topic.retain, topic.events, topic.size});
    });
  }
  if (db_.trouble() != Trouble::none) return trouble();
  return topics;
}

// Members may still advertise the streams of the newest entries, so a starting replica gets those too.
std::map<RowId, TopicContents> LogReader::held_streams(std::optional<RowId> only_topic) {
  Tables tables{db_};
  EndedTable ended{db_};
  std::map<RowId, std::vector<SeqRange>> faults;
  tables.each_fault([&](RowId stream, const Fault& fault) { faults[stream].push_back(fault.range); });
  std::map<RowId, TopicContents> by_topic;
  tables.each_stream([&](const StreamRow& row, bool good) {
    if (!good || row.topic != only_topic.value_or(row.topic)) return;
    RangeSet above;
    tables.each_entry(row.id, row.held, number_max, [&](const IndexEntry& entry) {
      if (entry.count > 0) static_cast<void>(above.add(entry.range()));
    });
    HeldStream stream{row.publisher,
                      row.incarnation,
                      row.floor,
                      row.held,
                      {above.ranges().begin(), above.ranges().end()},
                      {}};
    if (const auto own = faults.extract(row.id)) stream.faulty = std::move(own.mapped());
    TopicContents& topic = by_topic[row.topic];
    if (const auto entry = ended.newest_of(row.id)) {
      topic.list_horizon = std::max(topic.list_horizon, row.incarnation);
      if (entry->last == row.held && above.empty() && stream.faulty.empty() &&
          entries_between(entry->position, ended.end(row.topic)) >= list_page_entries)
        return;
      stream.listed = entry->last;
      stream.listed_at = entry->position;
    }
    topic.streams.push_back(std::move(stream));
  });
  return by_topic;
}

LogReader::Answer<EndedAnswer> LogReader::ended(const TopicPath& path, const EndedQuery& query) {
  const Snapshot snapshot{*this};
  const auto topic = topic_id(path);
  if (!topic) return trouble(Errc::no_such);
  EndedAnswer answer = EndedTable{db_}.read(*topic, query);
  if (db_.trouble() != Trouble::none) return trouble();
  return answer;
}

LogReader::Answer<std::vector<HeldStream>> LogReader::held(const TopicPath& path) {
  std::vector<HeldStream> streams;
  {
    const Snapshot snapshot{*this};
    const auto topic = topic_id(path);
    if (!topic) return trouble(Errc::no_such);
    streams = std::move(held_streams(topic)[*topic].streams);
  }
  if (db_.trouble() != Trouble::none) return trouble();
  return streams;
}

LogReader::Answer<std::vector<TopicContents>> LogReader::contents() {
  std::vector<TopicContents> topics;
  {
    const Snapshot snapshot{*this};
    Tables tables{db_};
    std::map<RowId, LogName> names;
    tables.each_log([&](const LogRow& log, bool good) {
      if (good) names.emplace(log.id, log.name);
    });
    auto streams = held_streams(std::nullopt);
    tables.each_topic([&](const TopicRow& topic, bool good) {
      if (!good || !names.contains(topic.log)) return;
      TopicContents& contents = topics.emplace_back(std::move(streams[topic.id]));
      contents.path = {names[topic.log], topic.topic};
      contents.order = read_orders(db_, topic.log);
    });
  }
  if (db_.trouble() != Trouble::none) return trouble();
  return topics;
}

}  // namespace boato
