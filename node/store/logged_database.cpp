// SPDX-License-Identifier: Apache-2.0
#include "node/store/logged_database.hpp"

#include "node/store/schema.hpp"
#include "node/store/wal_scanner.hpp"

namespace boato {
namespace {

constexpr std::size_t applied_at_once_bytes = std::size_t{32} << 10;
constexpr std::size_t unflushed_bytes_max = std::size_t{2} << 20;

}  // namespace

bool LoggedDatabase::begin() {
  if (!in_transaction_) in_transaction_ = db_.run("BEGIN IMMEDIATE");
  if (!in_transaction_ || !needs_replay_) return false;
  replay();
  needs_replay_ = db_.trouble() != Trouble::none;
  return !needs_replay_;
}

void LoggedDatabase::replay() {
  const auto from = load_wal_position(db_);
  if (!from) return db_.fail(Trouble::damaged, "its position in the write-ahead log is corrupt");
  WalScanner scanner{folder_, *from, static_cast<std::uint64_t>(db_.number("SELECT commits FROM store"))};
  unflushed_bytes_ = 0;
  while (const auto record = scanner.next()) {
    changes_.replay(*record);
    unflushed_bytes_ += record->size();
  }
  const WalPosition end = scanner.position();
  if (scanner.end() == WalScanner::End::unreadable)
    return db_.fail(Trouble::failed, "its write-ahead log cannot be read");
  if (scanner.end() == WalScanner::End::damaged || scanner.commit() < last_commit_)
    return db_.fail(Trouble::damaged,
                    "commit " + std::to_string(scanner.commit() + 1) + " is damaged in its write-ahead log");
  if (has_started_) return;
  // A killed process may have left its last record unsynced. After a failed sync, only a new write reaches
  // the disk.
  if (const Bytes last = scanner.last_record(); !last.empty()) {
    RawFile file{folder_.file(end.segment), folder_.vfs, RawFile::Mode::read_write};
    if (!file.write(end.offset - last.size(), last) || !file.sync())
      return db_.fail(file.out_of_space() ? Trouble::full : Trouble::failed,
                      "its write-ahead log cannot be synced");
  }
  has_started_ = true;
  wal_.start_segment(end.offset == 0 ? end.segment : end.segment + 1);
}

bool LoggedDatabase::commit(std::uint64_t number) {
  if (db_.trouble() != Trouble::none) return false;
  if (!RawFile::exists(database_path(folder_.path), folder_.vfs))
    return db_.fail(Trouble::damaged, database_path(folder_.path) + " was deleted"), false;
  const Bytes changes = changes_.unlogged();
  if (const Trouble trouble = wal_.append(number, changes); trouble != Trouble::none)
    return db_.fail(trouble, wal_.why()), false;
  unflushed_bytes_ += changes.size();
  last_commit_ = number;
  changes_.on_logged();
  return true;
}

void LoggedDatabase::catch_up() {
  if (changes_.unapplied_bytes() >= applied_at_once_bytes) changes_.apply();
}

bool LoggedDatabase::wants_flush() const { return unflushed_bytes_ >= unflushed_bytes_max; }

bool LoggedDatabase::flush() {
  if (!in_transaction_) return !needs_replay_;
  // A start without a replay writes nothing, so it works on a full disk.
  if (unflushed_bytes_ > 0)
    changes_.add(Change::save_wal_position, wal_.end().location(), wal_position_check(wal_.end()));
  changes_.apply();
  changes_.clear();
  if (!db_.run("COMMIT")) return false;
  in_transaction_ = false;
  unflushed_bytes_ = 0;
  return true;
}

bool LoggedDatabase::roll_back() {
  if (!db_.roll_back()) return false;
  if (std::exchange(in_transaction_, false)) needs_replay_ = true;
  changes_.clear();
  wal_.discard_payloads();
  return true;
}

}  // namespace boato
