// SPDX-License-Identifier: Apache-2.0
#include "node/store/orders.hpp"

namespace boato {
namespace {

std::uint64_t check_of(RowId log, std::uint64_t at, Bytes record) {
  return RowCheck{"orders"}.add(log).add(at).add(record).value();
}

}  // namespace

void OrderWriter::keep(RowId log, bool anew, Bytes record) {
  auto at = next_.find(log);
  if (at == next_.end()) {
    if (!last_.is_prepared()) last_ = {db_, "SELECT at FROM orders WHERE log = ?1 ORDER BY at DESC LIMIT 1"};
    changes_.apply();
    at = next_.emplace(log, last_.first(log) ? last_.u64(0) + 1 : 1).first;
    last_.end();
  }
  if (anew) {  // the first record of a log has place 1, so that a beginning that is gone shows
    changes_.add(Change::drop_orders_of_log, log);
    at->second = 1;
  }
  changes_.add(Change::insert_order, log, at->second, check_of(log, at->second, record), record);
  ++at->second;
}

void OrderWriter::drop(RowId log) {
  changes_.add(Change::drop_orders_of_log, log);
  next_.erase(log);
}

std::optional<std::vector<std::vector<std::byte>>> read_orders(Database& db, RowId log) {
  std::vector<std::vector<std::byte>> records;
  Statement rows{db, "SELECT at, \"check\", record FROM orders WHERE log = ?1 ORDER BY at"};
  bool good = true;
  for (bool row = rows.first(log); row; row = rows.next()) {
    const Bytes record = rows.blob(2);
    good = good && rows.u64(0) == records.size() + 1 && rows.u64(1) == check_of(log, rows.u64(0), record);
    records.emplace_back(record.begin(), record.end());
  }
  rows.end();
  if (!good) return std::nullopt;
  return records;
}

}  // namespace boato
