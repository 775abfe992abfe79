// SPDX-License-Identifier: Apache-2.0
#include "node/store/log_store.hpp"

#include "node/store/ended_table.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace boato {
namespace {

constexpr int checkpoint_pages =
    1024;  // x 4 KiB = 4 MiB of log: what a reader looks through, and a restart reads

// A store is quiet if its commits are this far apart on average, over a period.
constexpr Duration quiet_commit_interval = std::chrono::milliseconds{10};
constexpr Duration quiet_store_period = std::chrono::seconds{10};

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
      mark_{mark_path(options_.folder), options_.vfs},
      reserve_{reserve_path(options_.folder), options_.vfs, options_.limits.reserve} {}

LogStore::~LogStore() {
  if (settle() && mark_.unsynced() > 0) mark_.sync();
  if (!is_flushed()) flush();
}

Result<std::unique_ptr<LogStore>> LogStore::open(LogStoreOptions options) {
  // SQLite would trust the cached frames of a log whose sync has failed.
  if (const std::string path = database_path(options.folder) + "-wal"; RawFile::exists(path, options.vfs)) {
    RawFile wal{path, options.vfs, RawFile::Mode::read_write};
    if (!wal.rewrite() &&
        !(wal.out_of_space() && RawFile::remove(reserve_path(options.folder), options.vfs) && wal.rewrite()))
      return Error{wal.out_of_space() ? Errc::disk_full : Errc::internal,
                   "the store " + options.folder + " cannot be opened: " + path + " cannot be written"};
  }
  std::unique_ptr<LogStore> store{new LogStore{std::move(options)}};
  if (auto error = store->prepare()) {
    store->fence(error->detail);
    return std::move(*error);
  }
  return store;
}

std::optional<Error> LogStore::prepare() {
  const auto unreadable = [this](const std::string& why) {
    return Error{obstacle_to_opening(), "the store " + options_.folder + " cannot be opened: " + why};
  };
  const auto lost = [this](const std::string& why) {
    return Error{Errc::conflict, "the store " + options_.folder + " has lost data: " + why};
  };
  if (!mark_.is_open())
    return unreadable(db_.trouble() == Trouble::none ? "the mark file cannot be opened" : db_.why());
  const auto mark = mark_.read();
  if (mark_.is_unreadable()) return unreadable("the mark file cannot be read");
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
  if (const auto newer = newer_format(db_)) return Error{Errc::bad_config, unreadable(*newer).detail};
  if (auto error = trouble()) return error;
  if (db_.number("SELECT format FROM store") == 1) migrate();
  tables_ = Tables{db_, &changes_};
  if (!begin() && db_.trouble() == Trouble::full && roll_back()) begin();
  if (auto error = trouble()) return error;
  if (!mark && book_.store.commits > 1) return lost("its mark file is missing or damaged");
  if (mark && mark->commit > book_.store.commits)
    return lost("its mark file records " + std::to_string(mark->commit) + " commits, but the database has " +
                std::to_string(book_.store.commits));
  // The mark stands before anything is answered. A killed process may have left its newest slot unsynced.
  if ((mark && !mark_.sync()) ||
      !mark_.write({book_.store.incarnation, book_.store.commits, book_.store.arrivals}) || !mark_.sync())
    return unreadable("the mark file cannot be written");
  if (!RawFile::sync_folder(options_.folder, options_.vfs)) return unreadable("its folder cannot be synced");
  if (!flush()) return fenced_ ? trouble() : unreadable(why_);
  if (fits_reserve(device_space())) reserve_.take();
  look_at_space();
  retaining_ = std::ranges::any_of(book_.logs(), [](const auto& log) { return is_dropped(log.second.name); });
  // From here on the caller retries a commit that finds a lock, and can stop in between.
  db_.run("PRAGMA busy_timeout=500");
  return trouble();
}

// SQLite does not say why it cannot create a file, so the free space counts too.
Errc LogStore::obstacle_to_opening() const {
  constexpr std::uint64_t opening_bytes = std::uint64_t{1} << 20;
  if (db_.trouble() == Trouble::busy) return Errc::would_block;
  const Space device = device_space();
  const bool is_full = db_.trouble() == Trouble::full || no_room_ || mark_.out_of_space() ||
                       (device.total > 0 && device.free < opening_bytes);
  return is_full ? Errc::disk_full : Errc::internal;
}

std::optional<Error> LogStore::make() {
  StoreRow row;
  row.incarnation = options_.fresh_incarnation;
  row.commits = 1;
  db_.run("BEGIN IMMEDIATE");
  if (make_tables(db_) && add_wal_tables(db_)) {
    Tables{db_, &changes_}.save(row);
    changes_.apply();
    changes_.clear();
    db_.commit_with_sync();
  }
  if (db_.trouble() == Trouble::none) return std::nullopt;
  return Error{obstacle_to_opening(), "cannot create a store in " + options_.folder + ": " + db_.why()};
}

// The new format is durable before the log gets a record, which an older release would ignore.
void LogStore::migrate() {
  const auto attempt = [this] {
    return db_.run("BEGIN IMMEDIATE") && add_wal_tables(db_) && db_.commit_with_sync();
  };
  if (attempt() || db_.trouble() != Trouble::full || !db_.roll_back()) return;
  reserve_.let_go();
  attempt();
}

void LogStore::fence(const std::string& why, bool is_damage) {
  if (std::exchange(fenced_, true)) return;
  is_damaged_ = is_damage || db_.trouble() == Trouble::damaged;
  // A checkpoint would rely on pages whose sync has failed.
  if (db_.raw() != nullptr) sqlite3_db_config(db_.raw(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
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
  changes_.apply();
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
  add_ended_table(batches);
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

// Undoes a commit that found a full device or a lock. Any other error fences the store.
bool LogStore::roll_back() {
  const Trouble trouble = db_.trouble();
  const std::string why = db_.why();
  if (!logged_.roll_back()) return fence(db_.why()), false;
  why_ = trouble == Trouble::full   ? std::string{no_space_at_all}
         : trouble == Trouble::busy ? "another process holds a lock on " + database_path(options_.folder)
                                    : why;
  if (trouble == Trouble::full) release_reserve();
  return true;
}

bool LogStore::begin() {
  if (logged_.begin()) load();
  book_.trim();
  return db_.trouble() == Trouble::none;
}

// At the start, and after a rollback has left the rows in memory ahead of the log.
void LogStore::load() {
  const auto before = std::move(book_.topics());
  auto wrong = book_.load(tables_);
  if (!wrong && !book_.matches_name_indexes(db_)) wrong = "an index of names does not match its table";
  if (!wrong) wrong = segments_.load();
  if (wrong) return db_.fail(Trouble::damaged, *wrong);
  schedule_ = {};
  for (auto& [id, topic] : book_.topics()) {
    schedule_.set(id, 0);
    const auto old = before.find(id);
    if (old == before.end()) continue;
    topic.retain.held = old->second.retain.held;  // these are not stored
    topic.retain.is_order_channel = old->second.retain.is_order_channel;
    topic.retain.packs = old->second.retain.packs;
    topic.retain.evicts_newest = old->second.retain.evicts_newest;
  }
  next_expiry_ = 0;
  risen_.clear();
  orders_.forget();
  has_ended_table_ = EndedTable{db_}.exists();
  has_dropped_logs_ = true;
  // Logs that were made in it are not there.
  std::erase_if(slots_, [this](const auto& slot) { return !book_.has_log(slot.second); });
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
      if (const std::size_t packed = append_packed(std::span{batch.ops}.subspan(i)); packed > 0) {
        i += static_cast<std::uint32_t>(packed) - 1;
        continue;
      }
      const auto refused = std::visit([this](const auto& op) { return apply(op); }, batch.ops[i]);
      if (refused) answer.refused.push_back({i, *refused});
    }
  }
  retain();
  if (end_commit()) {
    for (Persisted& answer : answers) answer.is_full = full_;
    if (!answers.empty()) report(answers.back());
    return true;
  }
  counts_ = before;
  seen_ = seen_before;
  answers.clear();
  return false;
}

bool LogStore::end_commit() {
  book_.save_touched(tables_);
  segments_.save();
  if (!logged_.commit(book_.store.commits)) return false;
  for (const auto& [stream, floor] : std::exchange(risen_, {})) committed_floors_[stream] = floor;
  ++counts_.commits;
  mark_due_ = true;
  return true;
}

bool LogStore::settle() {
  if (fenced_ || !mark_due_) return !fenced_;
  const MarkSlot mark{book_.store.incarnation, book_.store.commits, book_.store.arrivals};
  mark_due_ = !mark_.write(mark);
  if (!mark_due_) {
    logged_.catch_up();
    return db_.trouble() == Trouble::none || roll_back();
  }
  if (!mark_.out_of_space()) return fence("the mark file cannot be written"), false;
  // A copy-on-write file system needs space even to overwrite a block.
  release_reserve();
  why_ = no_space_at_all;
  return false;
}

bool LogStore::flush() {
  if (fenced_ || is_flushed()) return !fenced_;
  const auto attempt = [this] { return begin() && logged_.flush(); };
  if (attempt()) return true;
  const bool has_more_space = db_.trouble() == Trouble::full && reserve_.held();
  if (!roll_back() || !has_more_space) return false;
  if (attempt()) return true;
  roll_back();
  return false;
}

bool LogStore::has_chores() const {
  return retaining_ || shrinker_.shrinking() || logged_.wants_flush() || segments_.wants_rotation() ||
         (!no_room_ && (packer_.has_work() || indexer_.has_work())) ||
         (!no_room_ && segments_.wants_evacuation(Segments::Clock::now()));
}

bool LogStore::idle() {
  if (settle() && retaining_) {
    const bool begun = begin();
    if (begun) retain();
    if (!begun || !end_commit()) {
      roll_back();
      retaining_ = false;  // the next commit continues
    }
  }
  // A checkpoint after each segment limits the replay after a power cut.
  bool has_rotated = false;
  if (settle() && segments_.wants_rotation()) {
    if (begin())
      has_rotated = segments_.rotate();
    else
      roll_back();
  }
  if (settle()) evacuate();
  if (settle()) pack();
  if (settle() && !no_room_ && indexer_.has_work() && flush() && !indexer_.step()) roll_back();
  if (settle() && flush()) shrink();
  if (has_rotated || !is_flushed() || log_pages_ >= checkpoint_pages || segments_.wants_checkpoint())
    checkpoint();
  if (scarce() && !fenced_) look_at_space();
  if (settle() && mark_.unsynced() > 0 && !mark_.sync()) fence("the mark file cannot be synced");
  release_quiet_caches();
  return !fenced_;
}

// Both caches evict only when they are full, so a quiet store would slowly fill them with data that it never
// reads again. The kernel's page cache has the same data.
void LogStore::release_quiet_caches() {
  // take_floors() needs the rows of its streams.
  if (!seen_ || fenced_ || !is_flushed() || !committed_floors_.empty()) return;
  if (!period_began_) period_began_ = seen_;
  const Duration elapsed = *seen_ - *period_began_;
  if (elapsed < quiet_store_period) return;
  period_began_ = seen_;
  const std::uint64_t commits = counts_.commits - std::exchange(commits_before_period_, counts_.commits);
  if (std::cmp_greater(commits, elapsed / quiet_commit_interval)) return;
  book_.trim(Book::few_streams);
  sqlite3_db_release_memory(db_.raw());
}

void LogStore::evacuate() {
  const auto now = Segments::Clock::now();
  if (!segments_.wants_evacuation(now)) return;
  const bool begun = begin();
  std::vector<RowId> suspects;
  if (begun)
    segments_.evacuate(now, [&](RowId at, Bytes payload) {
      const bool is_intact = damage_.matches(at, payload);
      if (!is_intact) suspects.push_back(at);
      return is_intact;
    });
  if (!begun || !end_commit()) roll_back();
  counts_.misread += suspects.size();
  quarantine(suspects);
}

// The format is durable before the first packed row, which an older release would take for one batch.
void LogStore::pack() {
  if (no_room_ || !packer_.has_work() || !flush()) return;
  if (db_.number("SELECT format FROM store") < packed_store_format && db_.run("BEGIN IMMEDIATE") &&
      allow_packed_rows(db_))
    db_.commit_with_sync();
  const std::uint64_t packed = begin() ? packer_.step() : 0;
  shrinker_.on_freed(packed);
  if (packed > 0 ? !end_commit() : db_.trouble() != Trouble::none) roll_back();
}

// A step needs room for its pages in the WAL.
void LogStore::shrink() {
  if (retaining_ || no_room_ || fenced_ || !shrinker_.step(FileShrinker::Clock::now())) return;
  if (db_.trouble() == Trouble::none)
    checkpoint();
  else if (!db_.roll_back())
    fence("the database cannot be shrunk: " + db_.why());
}

// It runs even if the flush finds no space, because SQLite then reuses its log.
bool LogStore::checkpoint() {
  const bool flushed = flush();
  if (fenced_) return false;
  // Passive: waits for no reader; what a reader still needs stays for the next one.
  int pages = 0, moved = 0;
  const int code = sqlite3_wal_checkpoint_v2(db_.raw(), nullptr, SQLITE_CHECKPOINT_PASSIVE, &pages, &moved);
  // Without room the database does not grow, and the log keeps what it holds.
  if (db_.note(code)) {
    log_pages_ = 0;
    if (flushed && moved == pages && segments_.wants_checkpoint()) {
      segments_.on_complete_checkpoint();
      shrinker_.truncate_wal();  // the evacuated batches have passed through it
    }
  }
  if (db_.trouble() != Trouble::none && !db_.roll_back()) fence("a checkpoint failed: " + db_.why());
  return !fenced_;
}

void LogStore::report(Persisted& answer) {
  answer.floors = take_floors();
  answer.due = due();
  answer.damage = damage_.take_changes();
  answer.is_full = full_;
}

// If this fails, the next reader finds the rows again.
void LogStore::quarantine(std::span<const RowId> places, bool reviews) {
  if ((places.empty() && !reviews) || !settle() || !flush()) return;
  sqlite3_db_release_memory(db_.raw());  // A cached page would hide the damage.
  if (!begin()) return static_cast<void>(roll_back());
  const bool has_mended = reviews && damage_.review();
  const auto found = std::ranges::count_if(places, [&](RowId at) { return damage_.examine(at); });
  if (has_mended || found > 0) end_commit();
  if (db_.trouble() != Trouble::none) return static_cast<void>(roll_back());
  counts_.quarantined += static_cast<std::uint64_t>(found);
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
  // Each start declares all topics again, which must not rewrite their rows.
  const Retention old = std::exchange(topic->retain, op.retain);
  indexer_.on_change(*topic, topic->events);
  if (old.age != op.retain.age || old.bytes != op.retain.bytes || old.events != op.retain.events)
    book_.touch(*topic);
  topic->due = 0;
  schedule_.set(topic->id, 0);
  return std::nullopt;
}

std::optional<Refusal> LogStore::apply(const SaveMeta& op) {
  LogRow* log = log_of(op.log);
  if (log == nullptr) return Refusal::no_such;
  if (op.meta.promised < log->meta.promised) return Refusal::promised_more;  // A7: it never goes down
  if (std::exchange(log->meta, op.meta) != op.meta) tables_.save(*log);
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
  schedule_.set(topic->id, 0);
  if (!op.needed) return std::nullopt;
  hold.emplace();
  for (const StreamSpan& span : op.passed)
    hold->emplace(std::pair{span.publisher, span.incarnation}, span.upto);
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
  for (const RowId topic_id : book_.topics_of(id)) {
    TopicRow& topic = book_.topic(topic_id);
    topic.retain = {.bytes = 1};
    schedule_.set(topic_id, 0);
    book_.touch(topic);
    holds_.erase(topic_id);
  }
  changes_.add(Change::drop_cursors_of_log, id);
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
  const std::vector<RowId> topics = book_.topics_of(id);
  book_.remove_log(id);
  for (const RowId topic : topics) {
    if (has_ended_table_) changes_.add(Change::drop_ended_of_topic, topic);
    for (const auto& [at, size] : tables_.sizes(topic)) on_freed(at, size);
    for (const Change change :
         {Change::drop_events_of_topic, Change::drop_last_values_of_topic, Change::drop_faults_of_topic,
          Change::drop_streams_of_topic, Change::drop_topic})
      changes_.add(change, topic);
    schedule_.remove(topic);
    packer_.forget(topic);
    indexer_.forget(topic);
  }
  changes_.add(Change::drop_log, id);
  std::erase_if(risen_, [&](const auto& floor) { return book_.find_stream(floor.first) == nullptr; });
  shrinker_.on_log_deleted();
}

// The row stays while it has the last value of a key.
std::optional<Refusal> LogStore::apply(const ForgetStream& op) {
  const TopicRow* topic = topic_of(op.log, op.topic);
  const StreamRow* stream = topic ? book_.find_stream(topic->id, op.publisher, op.incarnation) : nullptr;
  if (stream == nullptr || !stream->faults.empty()) return std::nullopt;
  const RowId id = stream->id;
  if (tables_.has_events(id)) return std::nullopt;
  changes_.add(Change::drop_stream, id);
  if (has_ended_table_) changes_.add(Change::drop_ended_of_stream, id);
  risen_.erase(id);
  book_.remove_stream(id);
  return std::nullopt;
}

// The format is durable before the first entry, whose change an older release would take for damage.
void LogStore::add_ended_table(std::span<const Persist> batches) {
  const auto has_entries = [](const Persist& batch) {
    return std::ranges::any_of(batch.ops,
                               [](const PersistOp& op) { return std::holds_alternative<ListEnded>(op); });
  };
  if (has_ended_table_ || no_room_ || std::ranges::none_of(batches, has_entries) || !flush()) return;
  has_ended_table_ = db_.run("BEGIN IMMEDIATE") && EndedTable::create(db_) && db_.commit_with_sync();
  if (!has_ended_table_) roll_back();
}

std::optional<Refusal> LogStore::apply(const ListEnded& op) {
  const TopicRow* topic = topic_of(op.log, op.topic);
  if (topic == nullptr) return Refusal::no_such;
  if (!has_ended_table_ || no_room_) return Refusal::disk_full;
  for (const EndedEntry& entry : op.entries) {
    const StreamRow* stream = book_.find_stream(topic->id, entry.publisher, entry.incarnation);
    if (stream == nullptr) stream = &book_.add_stream(topic->id, entry.publisher, entry.incarnation);
    EndedRow{topic->id, entry.position, entry.tag, stream->id, entry.last}.save(changes_);
  }
  return std::nullopt;
}

}  // namespace boato
