// SPDX-License-Identifier: Apache-2.0
#include "node/store/log_store.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace boato {
namespace {

constexpr int checkpoint_pages =
    1024;  // x 4 KiB = 4 MiB of log: what a reader looks through, and a restart reads

constexpr std::string_view no_space_at_all = "the disk is full, and the reserve is used up";

// SQLite keeps the size of its log for its own hook only.
int on_wal(void* pages, sqlite3*, const char*, int size) {
  *static_cast<int*>(pages) = size;
  return SQLITE_OK;
}

}  // namespace

LogStore::LogStore(LogStoreOptions options)
    : options_{std::move(options)},
      db_{open_to_write(options_.folder, options_.vfs)},
      orders_{db_},
      mark_{mark_path(options_.folder), options_.vfs},
      reserve_{reserve_path(options_.folder), options_.vfs, options_.limits.reserve} {}

LogStore::~LogStore() {
  if (settle() && mark_.unsynced() > 0) mark_.sync();
}

Result<std::unique_ptr<LogStore>> LogStore::open(LogStoreOptions options) {
  std::unique_ptr<LogStore> store{new LogStore{std::move(options)}};
  if (auto error = store->prepare()) return std::move(*error);
  return store;
}

std::optional<Error> LogStore::prepare() {
  const auto unreadable = [this](const std::string& why) {
    return Error{Errc::internal, "the store " + options_.folder + " cannot be opened: " + why};
  };
  const auto lost = [this](const std::string& why) {
    return Error{Errc::conflict, "the store " + options_.folder + " has lost data: " + why};
  };
  if (!mark_.is_open())
    return unreadable(db_.trouble() == Trouble::none ? "the mark file cannot be opened" : db_.why());
  const auto mark = mark_.read();
  const bool has_tables = db_.number("SELECT count(*) FROM sqlite_master") > 0;
  const auto trouble = [&]() -> std::optional<Error> {
    if (db_.trouble() == Trouble::none) return std::nullopt;
    return db_.trouble() == Trouble::damaged ? lost(db_.why()) : unreadable(db_.why());
  };
  if (auto error = trouble()) return error;
  if (!has_tables) {
    if (mark)
      return lost("its mark file records " + std::to_string(mark->commit) +
                  " commits, but the database is empty");
    if (auto error = make()) return error;
  }
  sqlite3_wal_hook(db_.raw(), on_wal, &log_pages_);
  if (const auto newer = newer_format(db_)) return unreadable(*newer);
  if (auto error = trouble()) return error;
  tables_ = Tables{db_};
  // One transaction, so that all of it is of one commit.
  db_.run("BEGIN");
  const auto wrong = book_.load(tables_);
  db_.run("COMMIT");
  if (auto error = trouble()) return error;
  if (wrong) return lost(*wrong);
  if (!mark && book_.store.commits > 1) return lost("its mark file is missing or damaged");
  if (mark && mark->commit > book_.store.commits)
    return lost("its mark file records " + std::to_string(mark->commit) + " commits, but the database has " +
                std::to_string(book_.store.commits));
  // The mark stands before anything is answered. A killed process may have left its newest slot unsynced.
  if ((mark && !mark_.sync()) ||
      !mark_.write({book_.store.incarnation, book_.store.commits, book_.store.arrivals}) || !mark_.sync())
    return unreadable("the mark file cannot be written");
  if (fits_reserve(device_space())) reserve_.take();
  look_at_space();
  retaining_ = std::ranges::any_of(book_.logs(), [](const auto& log) { return is_dropped(log.second.name); });
  // From here on the caller retries a commit that finds a lock, and can stop in between.
  db_.run("PRAGMA busy_timeout=500");
  return trouble();
}

std::optional<Error> LogStore::make() {
  StoreRow row;
  row.incarnation = options_.fresh_incarnation;
  row.commits = 1;
  db_.run("BEGIN IMMEDIATE");
  if (make_tables(db_)) {
    Tables{db_}.save(row);
    db_.run("COMMIT");
  }
  if (db_.trouble() == Trouble::none) return std::nullopt;
  return Error{db_.trouble() == Trouble::full ? Errc::disk_full : Errc::internal,
               "cannot create a store in " + options_.folder + ": " + db_.why()};
}

void LogStore::fence(const std::string& why) {
  if (std::exchange(fenced_, true)) return;
  why_ = why;
}

Space LogStore::device_space() const { return options_.space ? options_.space() : space_of(options_.folder); }

// The reserve must leave space for writes. Otherwise the next commit would release it again.
bool LogStore::fits_reserve(const Space& device) const {
  return device.total == 0 || device.free / 2 >= options_.limits.reserve;
}

void LogStore::look_at_space() {
  Space space = device_space();
  if (!reserve_.held() && fits_reserve(space)) {
    reserve_.take();
    space = device_space();
  }
  if (reserve_.held()) no_room_ = false;
  full_ = no_room_ || options_.limits.too_little(space);
  scarce_ = full_ || options_.limits.scarce(space);
  if (!scarce_) return;
  // The database file shrinks only later, so the device does not show what retention has freed.
  const std::uint64_t reusable = db_.free_bytes();
  space.free += reusable;
  if (reusable >= options_.limits.reserve) no_room_ = false;
  full_ = no_room_ || options_.limits.too_little(space);
  scarce_ = full_ || options_.limits.scarce(space);
  if (db_.trouble() != Trouble::none) roll_back();
}

bool LogStore::commit(std::span<const Persist> batches, std::vector<Persisted>& answers) {
  answers.clear();
  if (!settle()) return false;
  look_at_space();
  if (fenced_) return false;
  const bool took_events = !full_, had_reserve = reserve_.held();
  if (attempt(batches, answers)) return true;
  const bool out_of_space = db_.trouble() == Trouble::full;
  if (!roll_back() || !out_of_space || (!took_events && !had_reserve)) return false;
  // The second attempt refuses events, and has the space of the reserve for the other writes.
  if (attempt(batches, answers)) return true;
  roll_back();
  return false;
}

void LogStore::release_reserve() {
  reserve_.let_go();
  no_room_ = full_ = true;
}

// Undoes a transaction that found a full device or a lock. Any other error fences the store.
bool LogStore::roll_back() {
  const Trouble trouble = db_.trouble();
  if (!db_.roll_back()) return fence(db_.why()), false;
  why_ = trouble == Trouble::full ? std::string{no_space_at_all}
                                  : "another process holds a lock on " + database_path(options_.folder);
  if (trouble == Trouble::full) release_reserve();
  if (!std::exchange(in_transaction_, false)) return true;
  risen_.clear();
  orders_.forget();
  has_dropped_logs_ = true;
  if (const auto wrong = book_.load(tables_)) return fence(*wrong), false;
  // Logs that were made in it are not there.
  std::erase_if(slots_, [this](const auto& slot) { return !book_.has_log(slot.second); });
  return true;
}

bool LogStore::begin() {
  in_transaction_ = db_.run("BEGIN IMMEDIATE");
  return in_transaction_;
}

bool LogStore::attempt(std::span<const Persist> batches, std::vector<Persisted>& answers) {
  answers.clear();
  const StoreCounts before = counts_;
  const auto seen_before = seen_;
  if (!begin()) return false;
  for (const Persist& batch : batches) {
    // Monotonic time of this process; what passed before it is told by AdvanceClock.
    if (seen_ && batch.now > *seen_)
      book_.store.clock += static_cast<std::uint64_t>((batch.now - *seen_).count());
    seen_ = batch.now;
    Persisted& answer = answers.emplace_back(Persisted{batch.batch});
    for (std::uint32_t i = 0; i < batch.ops.size(); ++i) {
      const auto refused = std::visit([this](const auto& op) { return apply(op); }, batch.ops[i]);
      if (refused) answer.refused.push_back({i, *refused});
    }
  }
  retain();
  if (end_commit()) {
    if (!answers.empty()) {
      answers.back().floors = take_floors();
      answers.back().due = due();
    }
    return true;
  }
  counts_ = before;
  seen_ = seen_before;
  answers.clear();
  return false;
}

bool LogStore::end_commit() {
  book_.save_touched(tables_);
  db_.run("COMMIT");
  if (db_.trouble() != Trouble::none) return false;
  in_transaction_ = false;
  ++counts_.commits;
  mark_due_ = true;
  return true;
}

bool LogStore::settle() {
  if (fenced_ || !mark_due_) return !fenced_;
  const MarkSlot mark{book_.store.incarnation, book_.store.commits, book_.store.arrivals};
  mark_due_ = !mark_.write(mark);
  if (!mark_due_ && mark_.unsynced() >= 2 && !mark_.sync())
    return fence("the mark file cannot be written"), false;
  if (!mark_due_) return true;
  if (!mark_.out_of_space()) return fence("the mark file cannot be written"), false;
  // A copy-on-write file system needs space even to overwrite a block.
  release_reserve();
  why_ = no_space_at_all;
  return false;
}

bool LogStore::idle() {
  if (settle() && retaining_) {
    if (begin()) retain();
    if (!in_transaction_ || !end_commit()) {
      roll_back();
      retaining_ = false;  // the next commit continues
    }
  }
  if (settle()) shrink();
  if (scarce() && !fenced_) look_at_space();
  if (settle() && mark_.unsynced() > 0 && !mark_.sync()) fence("the mark file cannot be synced");
  return !fenced_;
}

// A step needs room for its pages in the WAL.
void LogStore::shrink() {
  if (retaining_ || no_room_ || fenced_ || !shrinker_.step(FileShrinker::Clock::now())) return;
  if (db_.trouble() == Trouble::none)
    checkpoint();
  else if (!db_.roll_back())
    fence("the database cannot be shrunk: " + db_.why());
}

bool LogStore::wants_checkpoint() const { return log_pages_ >= checkpoint_pages; }

bool LogStore::checkpoint() {
  if (fenced_) return false;
  // Passive: waits for no reader; what a reader still needs stays for the next one.
  const int code =
      sqlite3_wal_checkpoint_v2(db_.raw(), nullptr, SQLITE_CHECKPOINT_PASSIVE, &log_pages_, nullptr);
  // Without room the database does not grow, and the log keeps what it holds.
  if (db_.note(code))
    log_pages_ = 0;
  else if (!db_.roll_back())
    fence("a checkpoint failed: " + db_.why());
  return !fenced_;
}

void LogStore::quarantine(RowId id, const Fault& fault) {
  StreamRow* stream = book_.find_stream(id);
  if (fenced_ || stream == nullptr || stream->fault_at(fault.range) != nullptr) return;
  // The reader may have looked at an older commit: mended or let go since, it is none.
  const auto entry = tables_.find_entry(id, fault.range);
  if (!entry || entry->at != fault.at || fault.range.last <= stream->floor || holds(*stream, *entry)) return;
  stream->faults.push_back(fault);
  ++counts_.quarantined;
  if (!settle()) return;
  if (begin()) tables_.save(id, fault);
  if (!in_transaction_ || !end_commit()) roll_back();  // without room it is found again by the next reader
}

bool LogStore::holds(const StreamRow& stream, const IndexEntry& entry) {
  const auto found = tables_.find(entry.at);
  if (!found || !found->good || found->row.stream != stream.id || found->row.range() != entry.range())
    return false;
  if (found->row.state == RowState::expired) return true;
  const auto bytes = tables_.bytes(entry.at);
  return bytes && event_digest(book_.name_of(stream), entry.first, entry.count, *bytes) == found->row.digest;
}

LogRow* LogStore::log_of(LogSlot slot) {
  const auto at = slots_.find(slot);
  return at == slots_.end() ? nullptr : &book_.log(at->second);
}

TopicRow* LogStore::topic_of(LogSlot slot, const TopicId& topic) {
  const LogRow* log = log_of(slot);
  return log == nullptr ? nullptr : book_.find_topic(log->id, topic);
}

std::optional<Refusal> LogStore::apply(const OpenLog& op) {
  LogRow* log = book_.find_log(op.name);
  if (log == nullptr) {
    log = &book_.add_log(op.name);
    tables_.save(*log);
  }
  slots_[op.log] = log->id;
  return std::nullopt;
}

std::optional<Refusal> LogStore::apply(const KeepTopic& op) {
  const LogRow* log = log_of(op.log);
  if (log == nullptr) return Refusal::no_such;
  TopicRow* topic = book_.find_topic(log->id, op.topic);
  if (topic == nullptr) topic = &book_.add_topic(log->id, op.topic);
  topic->retain = op.retain;
  topic->due = 0;
  book_.touch(*topic);
  return std::nullopt;
}

std::optional<Refusal> LogStore::apply(const SaveMeta& op) {
  LogRow* log = log_of(op.log);
  if (log == nullptr) return Refusal::no_such;
  if (op.meta.promised < log->meta.promised) return Refusal::promised_more;  // A7: it never goes down
  log->meta = op.meta;
  tables_.save(*log);
  return std::nullopt;
}

// Also when events find no room: without it a voter could promise nothing.
std::optional<Refusal> LogStore::apply(const KeepOrder& op) {
  const LogRow* log = log_of(op.log);
  if (log == nullptr) return Refusal::no_such;
  orders_.keep(log->id, op.anew, op.record);
  return std::nullopt;
}

std::optional<Refusal> LogStore::apply(const SaveCursor& op) {
  const LogRow* log = log_of(op.log);
  if (log == nullptr) return Refusal::no_such;
  tables_.save(log->id, op.cursor);
  return std::nullopt;
}

std::optional<Refusal> LogStore::apply(const DropCursor& op) {
  const LogRow* log = log_of(op.log);
  if (log == nullptr) return Refusal::no_such;
  tables_.drop_cursor(log->id, op.name);
  return std::nullopt;
}

std::optional<Refusal> LogStore::apply(const HoldFrom& op) {
  TopicRow* topic = topic_of(op.log, op.topic);
  if (topic == nullptr) return Refusal::no_such;
  auto& hold = holds_[topic->id];
  hold.reset();
  topic->due = 0;  // cursors may have moved on
  if (!op.needed) return std::nullopt;
  hold.emplace();
  for (const StreamSpan& span : op.passed)
    if (const StreamRow* stream = book_.find_stream(topic->id, span.publisher, span.incarnation))
      hold->emplace(stream->id, span.upto);
  return std::nullopt;
}

std::optional<Refusal> LogStore::apply(const AdvanceClock& op) {
  if (op.by.count() > 0) book_.store.clock += static_cast<std::uint64_t>(op.by.count());
  return std::nullopt;
}

// One transaction for a large log would block all others for long. The log gives up its name instead, and
// retention empties it.
std::optional<Refusal> LogStore::apply(const DropLog& op) {
  LogRow* log = log_of(op.log);
  if (log == nullptr) return Refusal::no_such;
  const RowId id = log->id;
  for (auto& [topic_id, topic] : book_.topics()) {
    if (topic.log != id) continue;
    topic.retain = {.bytes = 1};
    book_.touch(topic);
    holds_.erase(topic_id);
  }
  Statement{db_, "DELETE FROM cursors WHERE log = ?1"}.run(id);
  orders_.drop(id);
  log->meta = {};
  book_.rename_log(*log, dropped_name(*log));
  tables_.save(*log);
  std::erase_if(slots_, [&](const auto& slot) { return slot.second == id; });
  has_dropped_logs_ = true;
  return std::nullopt;
}

void LogStore::erase_dropped_logs() {
  if (!std::exchange(has_dropped_logs_, false)) return;
  std::vector<RowId> dropped;
  for (const auto& [id, log] : book_.logs())
    if (is_dropped(log.name)) dropped.push_back(id);
  for (const RowId id : dropped) erase_log(id);
}

void LogStore::erase_log(RowId id) {
  for (const auto& [topic_id, topic] : book_.topics()) {
    if (topic.log != id) continue;
    for (const char* sql : {"DELETE FROM events WHERE topic = ?1", "DELETE FROM last_values WHERE topic = ?1",
                            "DELETE FROM faults WHERE stream IN (SELECT id FROM streams WHERE topic = ?1)",
                            "DELETE FROM streams WHERE topic = ?1", "DELETE FROM topics WHERE id = ?1"})
      Statement{db_, sql}.run(topic_id);
  }
  Statement{db_, "DELETE FROM logs WHERE id = ?1"}.run(id);
  book_.remove_log(id);
  std::erase_if(risen_, [&](const auto& floor) { return book_.find_stream(floor.first) == nullptr; });
  shrinker_.on_log_deleted();
}

// The row stays while it has the last value of a key.
std::optional<Refusal> LogStore::apply(const ForgetStream& op) {
  const TopicRow* topic = topic_of(op.log, op.topic);
  const StreamRow* stream = topic ? book_.find_stream(topic->id, op.publisher, op.incarnation) : nullptr;
  if (stream == nullptr || !stream->faults.empty()) return std::nullopt;
  const RowId id = stream->id;
  if (Statement{db_, "SELECT 1 FROM events WHERE stream = ?1 LIMIT 1"}.first(id)) return std::nullopt;
  Statement{db_, "DELETE FROM streams WHERE id = ?1"}.run(id);
  if (const auto hold = holds_.find(topic->id); hold != holds_.end() && hold->second) hold->second->erase(id);
  risen_.erase(id);
  book_.remove_stream(id);
  return std::nullopt;
}

}  // namespace boato
