// SPDX-License-Identifier: Apache-2.0
#include "node/store/wal_tail.hpp"

#include "node/store/change_list.hpp"
#include "node/store/ended_table.hpp"
#include "node/store/schema.hpp"
#include "node/store/wal_scanner.hpp"

namespace boato {

WalTail read_wal_tail(const WalFolder& folder, Database& db, std::uint64_t commits,
                      const std::function<void(Database&)>& seed) {
  WalTail tail{{":memory:", Database::Mode::read_write, nullptr}, commits};
  make_tables(tail.rows);
  add_wal_tables(tail.rows);
  EndedTable::create(tail.rows);
  if (seed) seed(tail.rows);
  if (db.number("SELECT count(*) FROM sqlite_master WHERE name = 'wal'") == 0) return tail;
  auto from = load_wal_position(db);
  db.read_on();
  // Without the position, the newest segment is read whole.
  if (!from) from = WalPosition{static_cast<std::uint32_t>(db.number("SELECT max(id) FROM segments")), 0};
  WalScanner scanner{folder, *from, commits};
  {
    ChangeList changes{tail.rows};
    for (;;) {
      while (const auto record = scanner.next()) {
        changes.replay(*record);
        if (tail.rows.trouble() != Trouble::none) ++tail.lost;
        tail.rows.read_on();
      }
      if (scanner.end() != WalScanner::End::damaged) break;
      const bool knows_start = scanner.commit() > 0;
      const std::uint64_t skipped = scanner.skip_damage();
      if (knows_start) tail.lost += skipped;
    }
  }
  tail.commits = scanner.commit();
  tail.unreadable = scanner.end() == WalScanner::End::unreadable;
  return tail;
}

}  // namespace boato
