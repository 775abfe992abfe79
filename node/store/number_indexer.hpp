// SPDX-License-Identifier: Apache-2.0
// Adds the stored announcements of order channels to the index by number, in short steps. Each stream
// continues after its last block, so the same steps index an old store and resume after a kill.
#pragma once

#include "node/store/number_table.hpp"
#include "node/store/payload_reader.hpp"

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

namespace boato {

class NumberIndexer {
 public:
  NumberIndexer(Database& db, WalFolder folder) : db_{db}, payloads_{std::move(folder)} {}

  // So many announcements were found at the start, were added, or have expired.
  void on_change(const TopicRow& topic, std::uint64_t announcements);
  void forget(RowId topic);
  [[nodiscard]] bool has_work() const { return !due_.empty(); }
  // It runs a transaction of its own, so the database must be flushed. False: it has trouble.
  [[nodiscard]] bool step();

 private:
  struct Unindexed {
    RowId stream = 0;
    StreamName name;
    SeqRange announcements;
  };

  [[nodiscard]] std::vector<Unindexed> find_unindexed(RowId topic, const TopicId& id);
  // They end before a damaged row.
  [[nodiscard]] std::vector<NumberBlock> make_blocks(const Unindexed& part, std::size_t& budget);

  Database& db_;
  PayloadReader payloads_;
  std::map<RowId, std::uint64_t> changes_;  // since the topic was last due
  std::map<RowId, TopicId> due_;
};

}  // namespace boato
