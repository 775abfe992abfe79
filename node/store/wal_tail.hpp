// SPDX-License-Identifier: Apache-2.0
// The commits of the write-ahead log that the database does not have yet, for programs that only read a
// store.
#pragma once

#include "node/store/sqlite.hpp"
#include "node/store/wal_format.hpp"

#include <functional>

namespace boato {

struct WalTail {
  Database rows;  // in memory, with the tables of a store and only the rows that these commits wrote
  std::uint64_t commits = 0;  // the number of the last one
  std::uint64_t lost = 0;     // commits whose records are damaged
  bool unreadable = false;
};

// `commits` is the count of `db`. The caller holds a read transaction, unless no peer has the store open.
// `seed` can add the rows to which the commits apply.
[[nodiscard]] WalTail read_wal_tail(const WalFolder& folder, Database& db, std::uint64_t commits,
                                    const std::function<void(Database&)>& seed = {});

}  // namespace boato
