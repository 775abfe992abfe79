// SPDX-License-Identifier: Apache-2.0
// The tables of a damaged store in memory, as of its last commit. Of the events, it has only those that the
// write-ahead log adds.
#pragma once

#include "node/store/rows.hpp"
#include "node/store/wal_tail.hpp"

#include <set>
#include <string>

namespace boato {

struct SalvagedTables {
  WalTail tail;
  std::set<std::string> cut_short{};  // These tables could not be read to their ends.
  RowId last_place = 0;               // of the events in the database
  std::uint64_t lost_at_end = 0;      // commits, by the mark
  bool lacks_mark = false;

  // A failed read is repeated once.
  [[nodiscard]] static SalvagedTables read(const WalFolder& folder);
};

}  // namespace boato
