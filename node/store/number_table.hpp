// SPDX-License-Identifier: Apache-2.0
// The table `numbers`, which holds the blocks of the index by number (overlay/order/number_index.hpp).
//
// Its rows are derived from the order channels, so they bypass the write-ahead log and may be missing. A
// trigger deletes them with their stream, also under a release that does not know the table.
#pragma once

#include "node/store/rows.hpp"
#include "node/store/sqlite.hpp"
#include "overlay/order/number_index.hpp"

#include <cstdint>
#include <vector>

namespace boato {

class NumberTable {
 public:
  struct Row {
    StoredNumbers numbers;
    Incarnation incarnation;
    SeqRange announcements;
    Seq floor;  // of their stream
  };

  explicit NumberTable(Database& db) : db_{db} {}

  void create();
  void insert(RowId topic, RowId stream, const StreamName& name, const NumberBlock& block);
  // Deletes the blocks below the floors. One that ends at a floor stays, because it shows what has expired.
  void trim(RowId topic);
  // The intact blocks that end after the number, until they have `bytes_max`.
  [[nodiscard]] std::vector<Row> read(RowId topic, const TopicId& id, std::uint64_t generation,
                                      std::uint64_t number, std::size_t bytes_max);

 private:
  Database& db_;
  Statement insert_;
};

}  // namespace boato
