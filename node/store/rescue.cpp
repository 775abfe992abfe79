// SPDX-License-Identifier: Apache-2.0
#include "node/store/rescue.hpp"

#include "node/store/ended_table.hpp"
#include "node/store/packed_row.hpp"
#include "node/store/salvaged_tables.hpp"
#include "node/store/wal_tail.hpp"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <map>
#include <optional>

namespace boato {
namespace {

constexpr std::size_t rows_at_once = 256;
constexpr std::size_t bytes_at_once = std::size_t{1} << 20;

class Rescue {
 public:
  Rescue(const WalFolder& from, LogStore& into, RescueReport& report)
      : folder_{from}, into_{into}, report_{report} {}

  bool run(const std::function<void(RowId, RowId)>& progress);

 private:
  struct Topic {
    LogSlot slot;
    TopicId id;
  };
  struct Stream {
    Topic topic;
    StreamRow row;
    Seq copied_upto;
  };

  void lose(std::optional<TopicId> topic, std::string what) {
    report_.unsaved.push_back({topic, std::move(what)});
  }
  void copy_logs();
  void copy_streams();
  void copy_ended();
  bool copy_events(Database& db, RowId last, const std::function<void(RowId, RowId)>& progress);
  void copy_event(const Statement& from);
  void mark_lost(Stream& stream, Seq upto);
  void list_losses();
  bool flush();
  void report(const Persisted& answer);

  const WalFolder folder_;
  LogStore& into_;
  RescueReport& report_;
  SalvagedTables source_ = SalvagedTables::read(folder_);
  Tables tables_{source_.tail.rows};
  const StoreRow header_ = tables_.load_store().value_or(StoreRow{});
  Statement keys_{source_.tail.rows,
                  ("SELECT " + std::string{last_value_columns} + " FROM last_values WHERE at = ?1").c_str()};
  PayloadReader payloads_{folder_};
  SlabPool pool_;
  std::map<RowId, Topic> topics_;
  std::map<RowId, Stream> streams_;
  std::set<RowId> deleted_topics_, copied_values_;
  Persist batch_;
  std::size_t bytes_ = 0;
};

// A log has the id of its topic, so either row can stand in for the other.
void Rescue::copy_logs() {
  std::map<RowId, LogRow> logs;
  tables_.each_log([&](const LogRow& log, bool good) {
    if (good) logs[log.id] = log;
  });
  const auto slot_of = [](RowId log) { return LogSlot{static_cast<std::uint32_t>(log)}; };
  // An outdated journal would give numbers twice.
  const bool has_journals = source_.tail.lost == 0 && !source_.cut_short.contains("orders");
  for (auto& [id, log] : logs) {
    if (is_dropped(log.name)) continue;
    const TopicId topic{log.name.domain.raw};
    report_.records[topic] = log.meta.config;
    log.meta.cid = rescued_configuration;
    batch_.ops.insert(batch_.ops.end(), {OpenLog{slot_of(id), log.name}, SaveMeta{slot_of(id), log.meta}});
    auto journal = read_orders(source_.tail.rows, id);
    if (!journal || (!journal->empty() && !has_journals)) {
      lose(topic, "the voter's journal; a sole replica needs 'boato topic recover', which keeps the numbers");
      journal = {{std::byte{0}}};  // No voter resumes from this record.
    }
    for (auto& record : *journal) batch_.ops.emplace_back(KeepOrder{slot_of(id), false, std::move(record)});
  }
  tables_.each_topic([&](const TopicRow& row, bool good) {
    const auto log = logs.find(row.log);
    if (log != logs.end() && is_dropped(log->second.name))
      return static_cast<void>(deleted_topics_.insert(row.id));
    if (log == logs.end() && !good) return lose({}, "the name of a topic");
    const Topic& topic =
        topics_[row.id] = {slot_of(row.log), good ? row.topic : TopicId{log->second.name.domain.raw}};
    if (log == logs.end()) {
      lose(topic.id, "the record and the voter's journal");
      batch_.ops.emplace_back(OpenLog{topic.slot, {DomainId{topic.id.raw}, 1}});
    }
    // The node sets the retention again. Only it knows what the cursors still need.
    batch_.ops.emplace_back(KeepTopic{topic.slot, topic.id, {}});
  });
  tables_.each_cursor([&](RowId log, DurableCursor&& cursor, bool good) {
    if (good)
      batch_.ops.emplace_back(SaveCursor{slot_of(log), std::move(cursor)});
    else
      lose(cursor.topic, "the position of the durable subscription " + cursor.name);
  });
}

// The digests of the events show whether a damaged row still has the right name.
void Rescue::copy_streams() {
  tables_.each_stream([&](StreamRow& row, bool good) {
    const auto topic = topics_.find(row.topic);
    if (deleted_topics_.contains(row.topic)) return;
    if (topic == topics_.end()) return lose({}, "the events of " + to_text(row.publisher));
    if (good) {
      batch_.ops.emplace_back(
          RaiseFloor{topic->second.slot, topic->second.id, row.publisher, row.incarnation, row.floor});
    } else {
      lose(topic->second.id, "the first and the last number of the events of " + to_text(row.publisher));
      row.floor = row.held = {};
    }
    streams_[row.id] = {topic->second, row, row.floor};
  });
}

void Rescue::copy_ended() {
  EndedTable{source_.tail.rows}.each([&](const EndedRow& row, bool is_intact) {
    const auto found = streams_.find(row.stream);
    if (!is_intact) lose({}, "an entry of an ended stream; a sole replica may number its events again");
    if (!is_intact || found == streams_.end()) return;
    const Stream& stream = found->second;
    const EndedEntry entry{row.position, row.tag, stream.row.publisher, stream.row.incarnation, row.last};
    batch_.ops.emplace_back(ListEnded{stream.topic.slot, stream.topic.id, {entry}});
  });
}

// A batch that is copied later replaces its part of these.
void Rescue::mark_lost(Stream& stream, Seq upto) {
  while (stream.copied_upto < upto) {
    const auto count = static_cast<std::uint16_t>(
        std::min<std::uint64_t>(upto.raw() - stream.copied_upto.raw(), UINT16_MAX));
    batch_.ops.emplace_back(AppendBatch{stream.topic.slot,
                                        stream.topic.id,
                                        stream.row.publisher,
                                        stream.row.incarnation,
                                        next(stream.copied_upto),
                                        count,
                                        0,
                                        {},
                                        {},
                                        {},
                                        false,
                                        BatchKind::damaged});
    stream.copied_upto = Seq{stream.copied_upto.raw() + count};
  }
}

void Rescue::copy_event(const Statement& from) {
  EventRow row;
  const bool good = take(from, row);
  const auto found = streams_.find(row.stream);
  if (good && deleted_topics_.contains(row.topic)) return;
  if (!good || found == streams_.end()) return static_cast<void>(++report_.bad);
  Stream& stream = found->second;
  const StreamName name{stream.topic.id, stream.row.publisher, stream.row.incarnation};
  AppendBatch op{stream.topic.slot,
                 name.topic,
                 name.publisher,
                 name.incarnation,
                 row.first,
                 row.count,
                 row.time,
                 {},
                 {},
                 {},
                 false,
                 row.state == RowState::expired ? BatchKind::expired : BatchKind::last_value};
  const bool has_value = keys_.first(row.at);
  for (bool key = has_value; key; key = keys_.next())
    if (LastValueRow value; take(keys_, value) && !value.key.empty())
      op.keys.push_back({value.index, std::move(value.key)});
  if (row.last() <= stream.row.floor && !has_value) return;
  if (row.expires > 0)
    op.ttl = Duration{static_cast<Duration::rep>(std::max(row.expires, header_.clock + 1) - header_.clock)};
  for (int attempt = 0; op.kind != BatchKind::expired && op.bytes.empty(); ++attempt) {
    const auto bytes = payloads_.read(from, 13, row.size);
    if (bytes && has_digest(name, row.first, row.count, *bytes, row.digest))
      op.bytes = pool_.copy(*bytes);
    else if (attempt > 0)
      return static_cast<void>(++report_.bad);
  }
  mark_lost(stream, std::min(Seq{row.first.raw() - 1}, stream.row.held));
  stream.copied_upto = std::max(stream.copied_upto, row.last());
  if (has_value) copied_values_.insert(row.at);
  bytes_ += op.bytes.size();
  // The database may still have some of the rows that a packed row in the write-ahead log replaces.
  const EventRef whole = op.bytes;
  std::uint32_t offset = 0;
  for (const RowBatch& part : batches_of(row, whole.bytes())) {
    const auto size = static_cast<std::uint32_t>(part.bytes.size());
    op.first = part.first;
    op.count = part.count;
    op.time_us = part.time_us;
    if (size > 0) op.bytes = whole.part(offset, size);
    offset += size;
    batch_.ops.emplace_back(op);
  }
}

bool Rescue::copy_events(Database& db, RowId last, const std::function<void(RowId, RowId)>& progress) {
  const std::string sql =
      "SELECT " + std::string{event_columns} + ", bytes FROM events WHERE at >= ?1 ORDER BY at LIMIT 1";
  Statement rows{db, sql.c_str()};
  for (RowId at = 1, failed_at = 0; at <= last;) {
    if (rows.is_prepared() && rows.first(at)) {
      at = std::max(rows.u64(0), at) + 1;
      copy_event(rows);
    } else if (rows.is_prepared() && db.trouble() == Trouble::none) {
      break;
    } else {
      if (std::exchange(failed_at, at) == at) ++at, ++report_.unreadable;
      db.read_on();
      rows = {};
      if (db.trouble() != Trouble::none) db = open_to_read(folder_.path, folder_.vfs);
      rows = {db, sql.c_str()};
    }
    if (batch_.ops.size() < rows_at_once && bytes_ < bytes_at_once) continue;
    if (!flush()) return false;
    if (progress) progress(at, last);
  }
  return true;
}

void Rescue::list_losses() {
  for (const auto& [id, stream] : into_.book().streams()) {
    std::vector<SeqRange> lost(stream.faults.size());
    std::ranges::transform(stream.faults, lost.begin(), &Fault::range);
    for (const SeqRange& range : joined_ranges(std::move(lost)))
      lose(into_.book().name_of(stream).topic,
           "events " + std::to_string(range.first.raw()) + ".." + std::to_string(range.last.raw()) + " of " +
               to_text(stream.publisher) + ", incarnation " + std::to_string(stream.incarnation.raw()));
  }
  tables_.each_last_value([&](const LastValueRow& value, bool good) {
    if (const auto topic = topics_.find(value.topic);
        topic != topics_.end() && (!good || !copied_values_.contains(value.at)))
      lose(topic->second.id, "the last value of the key " + value.key);
  });
  for (const std::string& table : source_.cut_short) lose({}, "the unreadable rows of the table " + table);
  report_.unreadable += source_.tail.lost + (source_.tail.unreadable ? 1 : 0);
  if (source_.tail.lost > 0) lose({}, std::to_string(source_.tail.lost) + " damaged commits");
  if (source_.lost_at_end > 0) lose({}, "the last " + std::to_string(source_.lost_at_end) + " commits");
  if (source_.tail.unreadable) lose({}, "the unreadable end of the write-ahead log");
}

bool Rescue::run(const std::function<void(RowId, RowId)>& progress) {
  copy_logs();
  copy_streams();
  copy_ended();
  Database db = open_to_read(folder_.path, folder_.vfs);
  if (!flush() || !copy_events(db, source_.last_place, progress) ||
      !copy_events(source_.tail.rows, header_.arrivals, {}))
    return false;
  for (auto& [id, stream] : streams_) mark_lost(stream, stream.row.held);
  if (!flush()) return false;
  list_losses();
  return into_.idle() && into_.checkpoint();
}

void Rescue::report(const Persisted& answer) {
  for (const PersistOp& op : batch_.ops) {
    if (const auto* append = std::get_if<AppendBatch>(&op); append && !append->bytes.empty()) {
      ++report_.batches;
      report_.events += append->count;
    }
  }
  for (const RefusedOp& refused : answer.refused) {
    const auto* append = std::get_if<AppendBatch>(&batch_.ops[refused.op]);
    if ((!append || append->bytes.empty()) && refused.why == Refusal::disk_full) ++report_.no_room;
    if (append == nullptr || append->bytes.empty()) continue;
    --report_.batches;
    report_.events -= append->count;
    ++(refused.why == Refusal::disk_full ? report_.no_room : report_.refused);
  }
}

bool Rescue::flush() {
  if (batch_.ops.empty()) return true;
  std::vector<Persisted> answers;
  const bool kept = into_.commit(std::span{&batch_, 1}, answers);
  if (kept) report(answers.front());
  if (kept && into_.has_chores()) into_.idle();
  batch_.ops.clear();
  bytes_ = 0;
  return kept;
}

}  // namespace

std::optional<std::string> rescue_obstacle(const std::string& folder) {
  const std::string path = database_path(folder);
  for (const std::string& file : {path, path + "-wal", path + "-shm"})
    if (::access(file.c_str(), R_OK) != 0 && errno != ENOENT) return file + ": " + std::strerror(errno);
  std::error_code ignored;
  for (const auto& file : std::filesystem::directory_iterator{folder, ignored})
    if (file.path().filename().string().starts_with(wal_file_prefix) &&
        ::access(file.path().c_str(), R_OK) != 0)
      return file.path().string() + ": " + std::strerror(errno);
  Database db = open_to_read(folder, nullptr);
  if (auto newer = newer_format(db)) return newer;
  if (db.trouble() == Trouble::busy || db.trouble() == Trouble::full) return db.why();
  return std::nullopt;
}

bool rescue(const std::string& from, const char* vfs, LogStore& into, RescueReport& report,
            const std::function<void(RowId, RowId)>& progress) {
  return Rescue{{from, vfs}, into, report}.run(progress);
}

}  // namespace boato
