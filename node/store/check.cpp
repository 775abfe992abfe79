// SPDX-License-Identifier: Apache-2.0
#include "node/store/check.hpp"

#include "node/store/book.hpp"
#include "node/store/ended_table.hpp"
#include "node/store/file_system.hpp"
#include "node/store/mark.hpp"
#include "node/store/orders.hpp"
#include "node/store/schema.hpp"
#include "node/store/segments.hpp"
#include "node/store/wal_tail.hpp"

#include <optional>
#include <set>

namespace boato {
namespace {

constexpr std::int64_t rows_at_once = 256;
constexpr std::uint64_t unreadable_max = 1000;  // places; then the rest is not looked at

constexpr std::size_t suspects_max = 65536;
constexpr std::uint64_t checked_at_once_bytes = std::uint64_t{1} << 20;
constexpr const char* refill =
    "a running node replaces the store if the other replicas hold everything; otherwise stop it, and run "
    "'boato doctor DATA_DIR --rescue'";

using State = Finding::State;

// A scan reads most pages once. The allocator would keep a full cache for the scrubber's thread between
// passes.
Database open_to_scan(const std::string& folder, const char* vfs) {
  Database db = open_to_read(folder, vfs);
  if (db.trouble() == Trouble::none) db.run("PRAGMA cache_size=-256");
  return db;
}

class Check {
 public:
  Check(const std::string& folder, const char* vfs, StoreFacts& facts,
        const std::function<void(std::uint64_t)>& progress, const std::atomic<bool>* is_cancelled)
      : folder_{folder}, vfs_{vfs}, facts_{facts}, progress_{progress}, is_cancelled_{is_cancelled} {}

  std::vector<Finding> run() {
    // The mark first: it is never ahead of the database, also while a peer writes.
    RawFile file{mark_path(folder_), vfs_, RawFile::Mode::read_only};
    const auto mark = read_mark(file);
    is_unreadable_ = file.is_unreadable() || (!file.is_open() && RawFile::exists(mark_path(folder_), vfs_));
    if (open() && format() && load(mark)) rows();
    return std::move(findings_);
  }

 private:
  void say(State state, std::string what, std::string detail, std::string cure = {}) {
    is_unreadable_ |= db_.trouble() != Trouble::none && db_.trouble() != Trouble::damaged;
    if (cure == refill && !is_unreadable_ && facts_.damage.empty()) facts_.damage = what + ": " + detail;
    findings_.push_back({state, std::move(what), std::move(detail), std::move(cure)});
  }
  bool open() {
    db_ = open_to_scan(folder_, vfs_);
    db_.number("SELECT count(*) FROM sqlite_master");
    if (db_.trouble() != Trouble::busy || vfs_ != nullptr || !is_copy_on_write(folder_))
      return fine("database");
    say(State::note, "database",
        "not checked, because a node has it to itself on a copy-on-write file system",
        "a running node checks its store by itself; stop it for a check from outside");
    return false;
  }
  bool fine(const char* what) {
    if (db_.trouble() == Trouble::none) return true;
    say(State::wrong, what, "the database cannot be read: " + db_.why(),
        db_.trouble() == Trouble::busy   ? "end the process that holds the lock"
        : db_.trouble() == Trouble::full ? "free disk space"
                                         : refill);
    return false;
  }
  bool format() {
    const auto format = db_.number("SELECT format FROM store");
    if (!fine("format")) return false;
    has_wal_ = format > 1;
    if (format >= 1 && format <= store_format) return say(State::ok, "format", std::to_string(format)), true;
    say(State::wrong, "format",
        std::to_string(format) + "; this version reads " + std::to_string(store_format),
        "use the version of boato that created the store");
    return false;
  }
  bool load(const std::optional<MarkSlot>& mark);
  void small_rows(Tables& tables);
  [[nodiscard]] std::uint64_t log();
  void rows();
  void count(const Statement& row);

  const std::string folder_;
  const char* vfs_;
  StoreFacts& facts_;
  const std::function<void(std::uint64_t)>& progress_;
  const std::atomic<bool>* is_cancelled_;
  std::uint64_t missing_ = 0;   // events
  bool is_unreadable_ = false;  // for a reason that may pass
  std::set<RowId> quarantined_;
  Database db_;
  PayloadReader payloads_{{folder_, vfs_}};
  bool has_wal_ = false;
  Tables tables_;
  Book book_;
  std::vector<Finding> findings_;
};

void Check::small_rows(Tables& tables) {
  std::uint64_t bad = 0;
  tables.each_cursor([&](RowId, const DurableCursor&, bool good) { bad += good ? 0 : 1; });
  tables.each_last_value([&](const LastValueRow&, bool good) { bad += good ? 0 : 1; });
  if (bad > 0)
    say(State::wrong, "rows", std::to_string(bad) + " rows of cursors or last values are corrupt", refill);
  if (has_wal_ && !std::ranges::all_of(
                      book_.logs(), [&](const auto& log) { return read_orders(db_, log.first).has_value(); }))
    say(State::wrong, "order", "the journal of a voter is corrupt", refill);
  if (!EndedTable{db_}.verify()) say(State::wrong, "rows", "the list of ended streams is corrupt", refill);
  tables.each_fault([&](RowId, const Fault& fault) { quarantined_.insert(fault.at); });
  facts_.has_faults = !quarantined_.empty();
}

// Returns the number of commits, with those that only the write-ahead log has.
std::uint64_t Check::log() {
  if (!has_wal_ || book_.store.commits == 0) return book_.store.commits;
  if (!load_wal_position(db_))
    say(State::wrong, "log", "the position in the write-ahead log is corrupt", refill);
  WalTail tail = read_wal_tail({folder_, vfs_}, db_, book_.store.commits);
  is_unreadable_ |= tail.unreadable;
  if (tail.unreadable)
    say(State::wrong, "log", "the write-ahead log cannot be read", "check the permissions of its files");
  if (tail.lost > 0)
    say(State::wrong, "log", std::to_string(tail.lost) + " commits are damaged in the write-ahead log",
        refill);
  facts_.batches += static_cast<std::uint64_t>(tail.rows.number("SELECT count(*) FROM events"));
  facts_.events += static_cast<std::uint64_t>(tail.rows.number("SELECT sum(count) FROM events"));
  facts_.bytes += static_cast<std::uint64_t>(tail.rows.number("SELECT sum(size) FROM events"));
  return tail.commits;
}

bool Check::load(const std::optional<MarkSlot>& mark) {
  std::optional<std::string> wrong;
  {
    Tables& tables = tables_ = Tables{db_};
    db_.run("BEGIN");
    wrong = book_.load(tables, Book::few_streams);
    if (has_wal_ && !wrong && !book_.matches_name_indexes(db_))
      wrong = "an index of names does not match its table";
    if (has_wal_ && !wrong) wrong = Segments::verify(db_, {folder_, vfs_});
    small_rows(tables);
    book_.store.commits = log();
    db_.run("COMMIT");
  }
  if (!fine("database")) return false;
  if (book_.store.commits == 0) {  // nothing else is known without it
    say(State::wrong, "sums", wrong.value_or("the store records no commit"), refill);
    return false;
  }
  facts_.incarnation = book_.store.incarnation;
  facts_.commits = book_.store.commits;
  facts_.logs = book_.store.logs;
  facts_.topics = book_.store.topics;
  facts_.streams = book_.store.streams;
  if (mark && mark->commit <= book_.store.commits) {
    say(State::ok, "mark",
        "at commit " + std::to_string(mark->commit) + " of " + std::to_string(book_.store.commits));
  } else if (mark) {
    say(State::wrong, "mark",
        "the mark file records " + std::to_string(mark->commit) + " commits, the database has " +
            std::to_string(book_.store.commits) + ": the remaining commits are lost",
        refill);
  } else if (book_.store.commits > 1) {
    say(State::wrong, "mark", "missing or damaged, so lost commits cannot be detected", refill);
  }
  if (wrong) {
    say(State::wrong, "sums", *wrong, refill);
  } else {
    say(State::ok, "sums",
        "checksums of " + std::to_string(facts_.streams) + " streams and " + std::to_string(facts_.topics) +
            " topics match");
  }
  return true;
}

void Check::count(const Statement& from) {
  EventRow row;
  const bool checks = take(from, row);
  const auto bytes = payloads_.read(from, 13, checks ? row.size : 0).value_or(std::vector<std::byte>{});
  const StreamRow* stream = book_.find_stream(row.stream);
  // Of a damaged book: a stream may be there without its topic.
  if (stream != nullptr && book_.find_topic(stream->topic) == nullptr) stream = nullptr;
  if (row.state == RowState::expired && checks) return;
  // A rescue or a partial repair has left this row in place of the events.
  if (checks && row.size == 0 && quarantined_.contains(from.u64(0))) {
    missing_ += row.count;
    return;
  }
  ++facts_.batches;
  facts_.bytes += bytes.size();
  if (checks && stream != nullptr &&
      has_digest(book_.name_of(*stream), row.first, row.count, bytes, row.digest)) {
    facts_.events += row.count;
    return;
  }
  ++facts_.bad;
  if (quarantined_.contains(from.u64(0)))
    ++facts_.faulty;
  else if (facts_.suspects.size() < suspects_max)
    facts_.suspects.push_back(from.u64(0));
}

void Check::rows() {
  Statement next;
  const auto prepare = [&] {
    next = {db_, ("SELECT " + std::string{event_columns} +
                  ", bytes FROM events WHERE at >= ?1 AND at <= ?2 ORDER BY at LIMIT ?3")
                     .c_str()};
  };
  prepare();
  std::uint64_t unreadable = 0;
  std::int64_t limit = rows_at_once;
  for (RowId at = 1; at <= book_.store.arrivals && unreadable < unreadable_max;) {
    if (is_cancelled_ && *is_cancelled_) return;
    const std::uint64_t before = facts_.batches, bytes_end = facts_.bytes + checked_at_once_bytes;
    const RowId from = at;
    bool any = false;
    for (bool row = next.first(at, book_.store.arrivals, limit); row && facts_.bytes < bytes_end;
         row = next.next()) {
      any = true;
      at = std::max(at, next.u64(0)) + 1;
      count(next);
    }
    next.end();
    if (db_.trouble() != Trouble::none) {
      is_unreadable_ |= db_.trouble() != Trouble::damaged;
      // Row by row past what cannot be read.
      next = Statement{};
      tables_ = {};
      db_ = open_to_scan(folder_, vfs_);
      tables_ = Tables{db_};
      prepare();
      if (at == from) ++at, ++unreadable;
      continue;
    }
    if (!any) break;
    payloads_.close();
    book_.trim(Book::few_streams);
    if (progress_) progress_(facts_.batches - before);
  }
  const std::string of =
      std::to_string(facts_.batches) + " batches, " + std::to_string(facts_.events) + " events";
  if (unreadable > 0) say(State::wrong, "pages", std::to_string(unreadable) + " rows cannot be read", refill);
  if (missing_ > 0)
    say(State::note, "missing", std::to_string(missing_) + " events were lost to earlier damage",
        "a running node fetches them from another replica; if none has them, readers get a gap");
  if (facts_.bad == 0) return say(State::ok, "events", of + ": all digests match");
  say(State::wrong, "events",
      of + "; " + std::to_string(facts_.bad) + " batches are corrupt, " + std::to_string(facts_.faulty) +
          " of them already quarantined",
      "corrupt batches are never served; a running node fetches them again from another replica");
}

}  // namespace

std::vector<Finding> check_store(const std::string& folder, const char* vfs, StoreFacts& facts,
                                 const std::function<void(std::uint64_t)>& progress,
                                 const std::atomic<bool>* is_cancelled) {
  return Check{folder, vfs, facts, progress, is_cancelled}.run();
}

Space usable_space(const std::string& folder) {
  Space space = space_of(folder);
  space.free += open_to_read(folder, nullptr).free_bytes();
  return space;
}

Finding check_space(const Space& space, const SpaceLimits& limits) {
  if (space.total == 0) return {Finding::State::note, "space", "unknown"};
  const std::string text =
      std::to_string(space.free >> 20) + " MiB free of " + std::to_string(space.total >> 20) + " MiB";
  if (!limits.too_little(space)) return {Finding::State::ok, "space", text};
  return {Finding::State::wrong, "space", text + ": new events are refused (disk_full)",
          "free disk space: at least " + std::to_string(limits.free_min >> 20) + " MiB and " +
              std::to_string(100 - limits.used_max_percent) + " % of the device must be free"};
}

}  // namespace boato
