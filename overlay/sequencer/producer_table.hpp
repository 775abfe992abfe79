// SPDX-License-Identifier: Apache-2.0
// The newest committed or pending group of each producer. It is a function of the log, so all voters agree on
// which entries are duplicates. When it is full, it forgets the producer that has been silent longest.
#pragma once

#include "overlay/base/ring.hpp"
#include "overlay/wire/event_group.hpp"

#include <map>
#include <vector>

namespace boato {

struct ProducerRow {
  wire::ProducerMark mark;
  std::uint64_t lsn = 0;  // of the entry with this mark
  bool operator==(const ProducerRow&) const = default;
};

class ProducerTable {
 public:
  static constexpr std::size_t rows_max = 4096;

  // False: the entry is a duplicate, and the table is unchanged.
  [[nodiscard]] bool admit(std::uint64_t lsn, const wire::ProducerMark& mark);
  // Undoes this entry and all later ones.
  void cut(std::uint64_t from);
  // The entries up to here are never undone.
  void trim(std::uint64_t upto);
  void install(const std::vector<ProducerRow>& rows);
  // The table as it was behind this entry, by producer.
  [[nodiscard]] std::vector<ProducerRow> rows_at(std::uint64_t lsn) const;

 private:
  using Rows = std::map<std::uint64_t, ProducerRow>;
  struct Change {
    std::uint64_t lsn = 0, producer = 0;
    ProducerRow displaced{};  // the producer's former row, or the evicted one; its id is 0 if there is none

    void undo(Rows& rows) const;
  };

  Rows rows_;
  Ring<Change> changes_;
};

}  // namespace boato
