// SPDX-License-Identifier: Apache-2.0
#include "node/store/schema.hpp"

#include "node/store/file_system.hpp"
#include "node/store/rows.hpp"

#include <sqlite3.h>

namespace boato {
namespace {

// `check` is the RowCheck of the columns before it. `sum_a` and `sum_b` are a RunningSum.
// The index by_stream repeats the digest, so that a row that does not check can still be told what it was;
// opening reads both indexes, and no event.
constexpr const char* first_tables = R"sql(
CREATE TABLE store(id INTEGER PRIMARY KEY, format INTEGER, incarnation INTEGER, commits INTEGER, arrivals INTEGER,
  clock INTEGER, logs INTEGER, topics INTEGER, streams INTEGER, "check" INTEGER);
CREATE TABLE logs(id INTEGER PRIMARY KEY, domain BLOB, generation INTEGER, cid INTEGER, config BLOB,
  promised_round INTEGER, promised_peer BLOB, promised_incarnation INTEGER,
  no_hold_round INTEGER, no_hold_peer BLOB, no_hold_incarnation INTEGER,
  snap_lsn INTEGER, snap_chain BLOB, applied INTEGER, "check" INTEGER);
CREATE TABLE topics(id INTEGER PRIMARY KEY, log INTEGER, topic BLOB, retain_age INTEGER, retain_bytes INTEGER,
  retain_events INTEGER, rows INTEGER, events INTEGER, size INTEGER, sum_a INTEGER, sum_b INTEGER, peak INTEGER,
  "check" INTEGER);
CREATE TABLE streams(id INTEGER PRIMARY KEY, topic INTEGER, publisher BLOB, incarnation INTEGER, held INTEGER,
  floor INTEGER, rows INTEGER, sum_a INTEGER, sum_b INTEGER, "check" INTEGER);
CREATE TABLE events(at INTEGER PRIMARY KEY, topic INTEGER, stream INTEGER, first INTEGER, count INTEGER,
  time INTEGER, peak INTEGER, stored INTEGER, expires INTEGER, size INTEGER, state INTEGER, digest BLOB,
  "check" INTEGER, bytes BLOB);
CREATE INDEX by_stream ON events(stream, first, count, digest);
CREATE INDEX by_topic ON events(topic, state);
CREATE INDEX by_expiry ON events(expires) WHERE expires > 0 AND state <> 1;
CREATE TABLE cursors(log INTEGER, name BLOB, topic BLOB, attach INTEGER, owner BLOB, position BLOB,
  expires INTEGER, "check" INTEGER, PRIMARY KEY(log, name)) WITHOUT ROWID;
CREATE TABLE last_values(topic INTEGER, key BLOB, at INTEGER, place INTEGER, "check" INTEGER,
  PRIMARY KEY(topic, key)) WITHOUT ROWID;
CREATE INDEX by_place ON last_values(at);
CREATE TABLE faults(stream INTEGER, first INTEGER, last INTEGER, at INTEGER,
  PRIMARY KEY(stream, first)) WITHOUT ROWID;
)sql";

// In format 1, the table `orders` is created on first use.
constexpr const char* wal_tables = R"sql(
CREATE TABLE IF NOT EXISTS orders(log INTEGER, at INTEGER, "check" INTEGER, record BLOB,
  PRIMARY KEY(log, at)) WITHOUT ROWID;
CREATE TABLE segments(id INTEGER PRIMARY KEY, first INTEGER, last INTEGER, size INTEGER, used INTEGER,
  "check" INTEGER);
CREATE TABLE wal(id INTEGER PRIMARY KEY, location INTEGER, "check" INTEGER);
CREATE INDEX log_names ON logs(domain, generation);
CREATE INDEX topic_names ON topics(log, topic);
CREATE INDEX stream_names ON streams(topic, publisher, incarnation);
UPDATE store SET format = 2;
)sql";

Database prepared(const std::string& folder, Database::Mode mode, const char* vfs) {
  Database db{database_path(folder), mode, vfs};
  if (db.trouble() != Trouble::none) return db;
  // A mapped page that cannot be read is a signal instead of an error. Cells of pages are checked as they
  // are read. A busy reader or checkpoint is waited for.
  db.run("PRAGMA mmap_size=0; PRAGMA cell_size_check=ON; PRAGMA busy_timeout=5000");
  db.run("PRAGMA trusted_schema=OFF; PRAGMA temp_store=MEMORY");
  return db;
}

}  // namespace

std::string database_path(const std::string& folder) { return folder + "/events.db"; }
std::string mark_path(const std::string& folder) { return folder + "/events.mark"; }
std::string reserve_path(const std::string& folder) { return folder + "/events.reserve"; }

Database open_to_write(const std::string& folder, const char* vfs) {
  // SQLite maps the index of its WAL from a file. If a write to a mapped page finds no space, the process
  // gets SIGBUS. This VFS keeps the index on the heap, for the readers of this process too, and locks others
  // out.
  if (vfs == nullptr && is_copy_on_write(folder)) vfs = "unix-excl";
  Database db = prepared(folder, Database::Mode::read_write, vfs);
  // Only a new database can get the page map with which it gives space back.
  if (db.number("PRAGMA page_count") == 0) db.run("PRAGMA auto_vacuum=INCREMENTAL");
  // A power cut can undo the transactions since the last checkpoint. The write-ahead log restores them.
  // journal_mode answers a row, which run() leaves.
  db.run("PRAGMA journal_mode=WAL; PRAGMA synchronous=NORMAL; PRAGMA wal_autocheckpoint=0");
  // Some builds of SQLite zero deleted pages through the WAL, so retention would need space to free space.
  // A WAL that has grown behind a slow reader returns its space when it restarts.
  db.run("PRAGMA secure_delete=FAST; PRAGMA journal_size_limit=16777216");
  int keep = 1;  // the log file stays when the last connection closes: no file is made or removed in use
  if (db.trouble() == Trouble::none) sqlite3_file_control(db.raw(), "main", SQLITE_FCNTL_PERSIST_WAL, &keep);
  return db;
}

Database open_to_read(const std::string& folder, const char* vfs) {
  return prepared(folder, Database::Mode::read_only, vfs);
}

std::optional<std::string> newer_format(Database& db) {
  const std::int64_t format = db.number("SELECT format FROM store");
  if (format <= store_format) return std::nullopt;
  return "it has format " + std::to_string(format) + ", written by a newer version of boato";
}

bool make_tables(Database& db) { return db.run(first_tables); }

bool add_wal_tables(Database& db) {
  const WalPosition start;
  return db.run(wal_tables) &&
         Statement{db, "INSERT INTO wal VALUES(1, ?1, ?2)"}.run(start.location(), wal_position_check(start));
}

bool allow_packed_rows(Database& db) { return db.run("UPDATE store SET format = 3"); }

std::optional<WalPosition> load_wal_position(Database& db) {
  Statement row{db, "SELECT location, \"check\" FROM wal WHERE id = 1"};
  if (!row.first()) return std::nullopt;
  const WalPosition position = WalPosition::at(row.u64(0));
  return wal_position_check(position) == row.u64(1) ? std::optional{position} : std::nullopt;
}

std::uint64_t wal_position_check(WalPosition position) {
  return RowCheck{"wal"}.add(position.location()).value();
}

}  // namespace boato
