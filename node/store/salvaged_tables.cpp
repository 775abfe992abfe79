// SPDX-License-Identifier: Apache-2.0
#include "node/store/salvaged_tables.hpp"

#include "node/store/mark.hpp"
#include "node/store/schema.hpp"
#include "node/store/tables.hpp"

#include <algorithm>

namespace boato {
namespace {

// The rows are checked later. False: some could not be read.
bool salvage_table(const WalFolder& folder, const std::string& table, Database& into) {
  Database from = open_to_read(folder.path, folder.vfs);
  if (from.number(("SELECT count(*) FROM sqlite_master WHERE name = '" + table + "'").c_str()) == 0)
    return (table == "orders" || table == "ended") &&
           from.trouble() == Trouble::none;  // Created on first use.
  const auto columns =
      static_cast<int>(into.number(("SELECT count(*) FROM pragma_table_info('" + table + "')").c_str()));
  std::string sql = "INSERT OR IGNORE INTO " + table + " VALUES(?";
  for (int column = 1; column < columns; ++column) sql += ", ?";
  Statement rows{from, ("SELECT * FROM " + table).c_str()}, insert{into, (sql + ')').c_str()};
  for (bool found = rows.first(); found; found = rows.next()) {
    for (int column = 0; column < columns; ++column)
      if (rows.is_integer(column))
        insert.bind(column + 1, rows.u64(column));
      else
        insert.bind(column + 1, rows.blob(column));
    insert.next();
    insert.end();
    into.read_on();
  }
  return from.trouble() == Trouble::none;
}

SalvagedTables salvage_tables(const WalFolder& folder) {
  SalvagedTables found{};
  RawFile file{mark_path(folder.path), folder.vfs, RawFile::Mode::read_only};
  const auto mark = read_mark(file);
  Database db = open_to_read(folder.path, folder.vfs);
  const auto store = Tables{db}.load_store();
  db.read_on();
  found.tail = read_wal_tail(folder, db, store.value_or(StoreRow{}).commits, [&](Database& into) {
    for (const char* table :
         {"store", "logs", "topics", "streams", "cursors", "last_values", "orders", "ended"})
      if (!salvage_table(folder, table, into)) found.cut_short.insert(table);
  });
  db.read_on();
  // A place without a check of its own may be any number, so it counts only where nothing else does.
  found.last_place = store  ? store->arrivals
                     : mark ? mark->arrivals
                            : static_cast<RowId>(db.number("SELECT max(at) FROM events"));
  found.tail.unreadable |= db.trouble() == Trouble::failed;
  found.lacks_mark = !mark;
  if (mark && store) found.lost_at_end = mark->commit - std::min(mark->commit, found.tail.commits);
  if (!store) found.cut_short.insert("store");
  return found;
}

}  // namespace

SalvagedTables SalvagedTables::read(const WalFolder& folder) {
  SalvagedTables first = salvage_tables(folder);
  if (first.cut_short.empty() && !first.tail.unreadable && !first.lacks_mark) return first;
  SalvagedTables second = salvage_tables(folder);
  const auto faults = [](const SalvagedTables& t) {
    return t.cut_short.size() + (t.tail.unreadable ? 1 : 0);
  };
  return faults(second) <= faults(first) ? std::move(second) : std::move(first);
}

}  // namespace boato
