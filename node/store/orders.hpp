// SPDX-License-Identifier: Apache-2.0
// Records of the voters' logs of total orders: per log in the order in which they came, without a hole. Their
// table is made with the first of them, so a store without ordered topics is as it was.
#pragma once

#include "node/store/rows.hpp"
#include "node/store/sqlite.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

namespace boato {

class OrderWriter {
 public:
  explicit OrderWriter(Database& db) : db_{&db} {}

  // Inside a transaction of the caller. What is wrong then is the database's trouble.
  void keep(RowId log, bool anew, Bytes record);
  void drop(RowId log);
  // The transaction was taken back.
  void forget() { *this = OrderWriter{*db_}; }

 private:
  Database* db_;
  bool made_ = false;
  Statement insert_, drop_, last_;
  std::map<RowId, std::uint64_t> next_;  // place of the next record of each log
};

[[nodiscard]] bool has_orders(Database& db);
// None: a record does not check, or one is missing.
[[nodiscard]] std::optional<std::vector<std::vector<std::byte>>> read_orders(Database& db, RowId log);

}  // namespace boato
