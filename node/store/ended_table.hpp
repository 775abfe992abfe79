// SPDX-License-Identifier: Apache-2.0
// The table `ended`: each topic's list of ended streams. A store creates it with its first entry.
#pragma once

#include "node/store/change_list.hpp"
#include "node/store/tables.hpp"
#include "overlay/effects/ended.hpp"

#include <functional>
#include <optional>

namespace boato {

struct EndedRow {
  RowId topic = 0;
  ListPosition position = 0;
  StreamTag tag;
  RowId stream = 0;
  Seq last;

  [[nodiscard]] std::uint64_t check() const;
  void save(ChangeList& changes) const;
};

// A corrupt row becomes the trouble of the database, except in each().
class EndedTable {
 public:
  explicit EndedTable(Database& db);

  // Call it inside a transaction.
  static bool create(Database& db);
  [[nodiscard]] bool exists() const { return exists_; }
  [[nodiscard]] EndedAnswer read(RowId topic, const EndedQuery& query);
  [[nodiscard]] std::optional<EndedRow> newest_of(RowId stream);
  [[nodiscard]] ListPosition end(RowId topic);
  void each(const std::function<void(const EndedRow&, bool is_intact)>& visit);
  // Whether all rows are intact, and both indexes lead to them.
  [[nodiscard]] bool verify();

 private:
  EndedRow take_intact(const Statement& from);

  Database& db_;
  const bool exists_;
  Statement by_tag_, by_stream_, end_;
};

}  // namespace boato
