// SPDX-License-Identifier: Apache-2.0
// Replaces runs of small rows by packed rows. A row with its indexes costs about 150 bytes, and the headers
// of a stream's batches are nearly equal.
//
// A run has no other row of its topic in between, so the order of arrival stays. The packed row takes the
// place and the age of the run's last row, so a reader skips nothing and no event expires early.
#pragma once

#include "node/store/book.hpp"
#include "node/store/payload_reader.hpp"
#include "node/store/tables.hpp"

#include <map>
#include <set>
#include <span>
#include <vector>

namespace boato {

class RowPacker {
 public:
  RowPacker(Database& db, Tables& tables, Book& book, WalFolder folder)
      : db_{db}, tables_{tables}, book_{book}, payloads_{std::move(folder)} {}

  void on_small_row(const TopicRow& topic);
  void forget(RowId topic);
  [[nodiscard]] bool has_work() const { return !due_.empty(); }
  // Packs some rows inside the caller's commit, which must have no other changes yet. Returns their size.
  std::uint64_t step();

  // Stores the first ops as one packed row, if many of them continue the stream, as in a catch-up. Returns
  // how
  // many it has stored. The first op is an AppendBatch of this stream.
  std::size_t append_run(StreamRow& stream, std::span<const PersistOp> ops);

  // Whether a packed row has this batch.
  [[nodiscard]] bool has_batch(const StreamRow& stream, const AppendBatch& op);

 private:
  struct Progress {
    RowId from = 0;  // Earlier places were examined in this process.
    std::size_t new_rows = 0;
  };
  struct Run {
    std::vector<EventRow> rows;
    std::vector<std::byte> bytes;
  };

  [[nodiscard]] std::vector<Run> find_runs(const TopicRow& topic, RowId& from);
  [[nodiscard]] bool is_packable(const EventRow& row, const Statement& columns);
  void pack(TopicRow& topic, const Run& run);

  Database& db_;
  Tables& tables_;
  Book& book_;
  PayloadReader payloads_;
  std::map<RowId, Progress> topics_;
  std::set<RowId> due_;
  bool has_stepped_ = false;  // The format of the store then allows packed rows.
};

}  // namespace boato
