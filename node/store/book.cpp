// SPDX-License-Identifier: Apache-2.0
#include "node/store/book.hpp"

namespace boato {
namespace {

bool is_pinned(const StreamRow& stream) {
  return stream.changed || !stream.above.empty() || !stream.faults.empty();
}

// The id after the greatest.
template <class Map>
RowId next_id(const Map& rows) {
  return rows.empty() ? 1 : rows.rbegin()->first + 1;
}

template <class Ids, class Key, class Rows>
auto* find_in(const Ids& ids, const Key& key, Rows& rows) {
  const auto at = ids.find(key);
  return at == ids.end() ? nullptr : &rows.at(at->second);
}

}  // namespace

LogRow* Book::find_log(const LogName& name) { return find_in(log_ids_, name, logs_); }

LogRow& Book::add_log(const LogName& name) {
  const RowId id = next_id(logs_);
  log_ids_.emplace(name, id);
  ++store.logs;
  return logs_.emplace(id, LogRow{.id = id, .name = name, .meta = {}}).first->second;
}

void Book::rename_log(LogRow& log, const LogName& name) {
  log_ids_.erase(std::exchange(log.name, name));
  log_ids_.emplace(name, log.id);
}

std::vector<RowId> Book::topics_of(RowId log) const {
  std::vector<RowId> topics;
  for (auto at = topic_ids_.lower_bound({log, {}}); at != topic_ids_.end() && at->first.first == log; ++at)
    topics.push_back(at->second);
  return topics;
}

void Book::remove_log(RowId id) {
  for (const RowId topic : topics_of(id)) {
    if (is_partial_)
      for (const RowId stream : tables_->streams_of(topic)) store.streams -= 1 - streams_.count(stream);
    auto stream = stream_ids_.lower_bound({topic, {}, {}});
    for (; stream != stream_ids_.end() && std::get<0>(stream->first) == topic;
         stream = stream_ids_.erase(stream))
      store.streams -= streams_.erase(stream->second);
    topic_ids_.erase({id, topics_.at(topic).topic});
    store.topics -= topics_.erase(topic);
  }
  std::erase_if(touched_topics_, [&](RowId topic) { return !topics_.contains(topic); });
  std::erase_if(touched_streams_, [&](RowId stream) { return !streams_.contains(stream); });
  log_ids_.erase(logs_.at(id).name);
  store.logs -= logs_.erase(id);
}

TopicRow* Book::find_topic(RowId log, const TopicId& topic) {
  return find_in(topic_ids_, std::pair{log, topic}, topics_);
}

TopicRow* Book::find_topic(RowId id) {
  const auto at = topics_.find(id);
  return at == topics_.end() ? nullptr : &at->second;
}

TopicRow& Book::add_topic(RowId log, const TopicId& topic) {
  const RowId id = next_id(topics_);
  topic_ids_.emplace(std::pair{log, topic}, id);
  ++store.topics;
  TopicRow row;
  row.id = id;
  row.log = log;
  row.topic = topic;
  TopicRow& added = topics_.emplace(id, row).first->second;
  touch(added);
  return added;
}

StreamRow* Book::find_stream(RowId topic, const PeerId& publisher, Incarnation incarnation) {
  if (StreamRow* cached = find_in(stream_ids_, std::tuple{topic, publisher, incarnation}, streams_))
    return cached;
  const auto id = is_partial_ ? tables_->stream_id(topic, publisher, incarnation) : std::nullopt;
  return id ? find_stream(*id) : nullptr;
}

StreamRow* Book::find_stream(RowId id) {
  const auto at = streams_.find(id);
  if (at != streams_.end()) return &at->second;
  auto row = is_partial_ ? tables_->find_stream(id) : std::nullopt;
  return row && topics_.contains(row->topic) ? &cache(std::move(*row)) : nullptr;
}

StreamRow& Book::cache(StreamRow row) {
  const RowId id = row.id;
  stream_ids_.emplace(std::tuple{row.topic, row.publisher, row.incarnation}, id);
  return streams_.emplace(id, std::move(row)).first->second;
}

void Book::trim(std::size_t cached_max) {
  if (streams_.size() <= pinned_ + cached_max) return;
  std::erase_if(streams_, [](const auto& stream) { return !is_pinned(stream.second); });
  std::erase_if(stream_ids_, [&](const auto& name) { return !streams_.contains(name.second); });
  pinned_ = streams_.size();
  is_partial_ = true;
}

StreamRow& Book::add_stream(RowId topic, const PeerId& publisher, Incarnation incarnation) {
  ++store.streams;
  StreamRow row;
  row.id = ++last_stream_;
  row.topic = topic;
  row.publisher = publisher;
  row.incarnation = incarnation;
  StreamRow& added = cache(std::move(row));
  touch(added);
  return added;
}

void Book::remove_stream(RowId id) {
  const StreamRow& stream = streams_.at(id);
  stream_ids_.erase({stream.topic, stream.publisher, stream.incarnation});
  if (stream.changed) std::erase(touched_streams_, id);
  store.streams -= streams_.erase(id);
}

std::optional<std::string> Book::load(Tables& tables, std::size_t cached_max) {
  *this = Book{};
  tables_ = &tables;
  if (auto wrong = load_rows(tables, cached_max)) return wrong;
  for (const auto& [id, topic] : topics_)
    if (auto wrong = walk(tables, topic)) return wrong;
  return std::nullopt;
}

std::optional<std::string> Book::load_rows(Tables& tables, std::size_t cached_max) {
  const auto row = tables.load_store();
  if (!row) return "the store's header row is corrupt";
  store = *row;
  std::uint64_t bad = 0;
  tables.each_log([&](LogRow& log, bool good) {
    bad += good ? 0 : 1;
    log_ids_.emplace(log.name, log.id);
    logs_.emplace(log.id, std::move(log));
  });
  tables.each_topic([&](const TopicRow& topic, bool good) {
    bad += good && logs_.contains(topic.log) ? 0 : 1;
    topic_ids_.emplace(std::pair{topic.log, topic.topic}, topic.id);
    topics_.emplace(topic.id, topic);
  });
  std::map<RowId, std::vector<Fault>> faults;
  tables.each_fault([&](RowId id, const Fault& fault) { faults[id].push_back(fault); });
  std::optional<std::string> wrong_index;
  std::uint64_t streams = 0;
  tables.each_stream([&](StreamRow& stream, bool good) {
    bad += good && topics_.contains(stream.topic) ? 0 : 1;
    streams += std::exchange(last_stream_, stream.id) < stream.id ? 1U : 0U;
    if (bad == 0 && !wrong_index) wrong_index = walk(tables, stream);
    if (const auto own = faults.extract(stream.id)) stream.faults = std::move(own.mapped());
    cache(std::move(stream));
    trim(cached_max);
  });
  if (bad > 0) return std::to_string(bad) + " rows of logs, topics or streams are corrupt";
  if (logs_.size() != store.logs || topics_.size() != store.topics || streams != store.streams)
    return "rows of logs, topics or streams are missing";
  return wrong_index;
}

std::optional<std::string> Book::walk(Tables& tables, StreamRow& stream) {
  StreamRow seen = stream;
  seen.rows = 0;
  seen.sum = {};
  seen.held = stream.floor;
  bool orderly = true;
  Seq end = stream.floor;  // entries of one stream never overlap
  tables.each_entry(stream.id, stream.floor, number_max, [&](const IndexEntry& entry) {
    EventRow row;
    row.at = entry.at;
    row.first = entry.first;
    row.count = entry.count;
    row.digest = entry.digest;
    orderly = orderly && entry.count > 0 && entry.first > end;
    end = row.last();
    seen.add(row);
    orderly = seen.account(row.range()) && orderly;
  });
  if (seen.held != stream.held || seen.rows != stream.rows || seen.sum != stream.sum || !orderly)
    return "the index of a stream does not match its checksum";
  stream.above = std::move(seen.above);
  return std::nullopt;
}

std::optional<std::string> Book::walk(Tables& tables, const TopicRow& topic) {
  TopicRow seen;
  tables.each_place(topic.id, [&](RowId at) {
    EventRow row;
    row.at = at;
    seen.add(row);
  });
  if (seen.rows != topic.rows || seen.sum != topic.sum)
    return "the index of a topic does not match its checksum";
  return std::nullopt;
}

bool Book::matches_name_indexes(Database& db) const {
  Statement log{db, "SELECT id FROM logs INDEXED BY log_names WHERE domain = ? AND generation = ?"};
  Statement topic{db, "SELECT id FROM topics INDEXED BY topic_names WHERE log = ? AND topic = ?"};
  Statement stream{
      db,
      "SELECT id FROM streams INDEXED BY stream_names WHERE topic = ? AND publisher = ? AND incarnation = ?"};
  for (const auto& [id, row] : logs_)
    if (!log.first(view(row.name.domain), row.name.generation) || log.u64(0) != id) return false;
  for (const auto& [id, row] : topics_)
    if (!topic.first(row.log, view(row.topic)) || topic.u64(0) != id) return false;
  bool matches = true;
  tables_->each_stream([&](const StreamRow& row, bool) {
    matches = matches && stream.first(row.topic, view(row.publisher), row.incarnation.raw()) &&
              stream.u64(0) == row.id;
  });
  return matches;
}

void Book::touch(TopicRow& topic) {
  if (!std::exchange(topic.changed, true)) touched_topics_.push_back(topic.id);
}

void Book::touch(StreamRow& stream) {
  if (!std::exchange(stream.changed, true)) touched_streams_.push_back(stream.id);
}

void Book::save_touched(Tables& tables) {
  ++store.commits;
  for (const RowId id : touched_topics_) {
    TopicRow& topic = topics_.at(id);
    topic.changed = false;
    tables.save(topic);
  }
  for (const RowId id : touched_streams_) {
    StreamRow& stream = streams_.at(id);
    stream.changed = false;
    tables.save(stream);
  }
  touched_topics_.clear();
  touched_streams_.clear();
  tables.save(store);
}

}  // namespace boato
