// SPDX-License-Identifier: Apache-2.0
// The store's database behind its write-ahead log. A commit is durable once its record is synced. SQLite
// collects many commits in one transaction, which flush() ends without a sync. After a crash or a rollback,
// the records that SQLite lacks are replayed. All errors become the trouble of the database.
#pragma once

#include "node/store/change_list.hpp"
#include "node/store/wal_writer.hpp"

namespace boato {

class LoggedDatabase {
 public:
  LoggedDatabase(Database& db, WalFolder folder) : db_{db}, folder_{folder}, wal_{std::move(folder)} {}

  [[nodiscard]] ChangeList& changes() { return changes_; }
  [[nodiscard]] WalWriter& wal() { return wal_; }

  // Opens SQLite's transaction unless it is open. Returns true if the database was brought up to the log, so
  // that the caller must load its rows again.
  [[nodiscard]] bool begin();
  // Makes the changes since the last commit durable.
  bool commit(std::uint64_t number);
  // Applies waiting changes if there are many. It is meant for the time after the answers.
  void catch_up();
  // Makes all commits visible to other connections.
  bool flush();
  [[nodiscard]] bool is_flushed() const { return !in_transaction_ && !needs_replay_; }
  // The log has grown so much since the last flush that a replay would be slow.
  [[nodiscard]] bool wants_flush() const;
  // Discards what is not committed, after the trouble `full`, `busy` or `scarce`. False: the trouble is
  // another one.
  bool roll_back();

 private:
  void replay();

  Database& db_;
  const WalFolder folder_;
  WalWriter wal_;
  ChangeList changes_{db_};
  std::size_t unflushed_bytes_ = 0;
  std::uint64_t last_commit_ = 0;  // of this process; a replay must get that far
  bool in_transaction_ = false;
  bool needs_replay_ = true;
  bool has_started_ = false;  // the writer knows the end of the log
};

}  // namespace boato
