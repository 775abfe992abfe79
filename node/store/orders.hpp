// SPDX-License-Identifier: Apache-2.0
// Records of the voters' logs of total orders: per log in the order in which they came, without a hole.
#pragma once

#include "node/store/change_list.hpp"
#include "node/store/rows.hpp"
#include "node/store/sqlite.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

namespace boato {

class OrderWriter {
 public:
  OrderWriter(Database& db, ChangeList& changes) : db_{db}, changes_{changes} {}

  // Inside a transaction of the caller. What is wrong then is the database's trouble.
  void keep(RowId log, bool anew, Bytes record);
  void drop(RowId log);
  // The transaction was taken back.
  void forget() { next_.clear(); }

 private:
  Database& db_;
  ChangeList& changes_;
  Statement last_;
  std::map<RowId, std::uint64_t> next_;  // place of the next record of each log
};

// None: a record does not check, or one is missing.
[[nodiscard]] std::optional<std::vector<std::vector<std::byte>>> read_orders(Database& db, RowId log);

}  // namespace boato
