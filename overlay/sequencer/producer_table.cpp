// SPDX-License-Identifier: Apache-2.0
#include "overlay/sequencer/producer_table.hpp"

#include <algorithm>

namespace boato {

bool ProducerTable::admit(std::uint64_t lsn, const wire::ProducerMark& mark) {
  auto displaced = rows_.find(mark.id);
  if (displaced != rows_.end() && !mark.is_after(displaced->second.mark)) return false;
  if (displaced == rows_.end() && rows_.size() >= rows_max)
    displaced = std::ranges::min_element(rows_, {}, [](const auto& row) { return row.second.lsn; });
  changes_.push_back(
      {lsn, mark.id, displaced == rows_.end() ? ProducerRow{} : rows_.extract(displaced).mapped()});
  rows_[mark.id] = {mark, lsn};
  return true;
}

void ProducerTable::Change::undo(Rows& rows) const {
  rows.erase(producer);
  if (displaced.mark.id != 0) rows[displaced.mark.id] = displaced;
}

void ProducerTable::cut(std::uint64_t from) {
  for (; !changes_.empty() && changes_.back().lsn >= from; changes_.erase(changes_.size() - 1))
    changes_.back().undo(rows_);
}

void ProducerTable::trim(std::uint64_t upto) {
  while (!changes_.empty() && changes_.front().lsn <= upto) changes_.pop_front();
}

void ProducerTable::install(const std::vector<ProducerRow>& rows) {
  changes_.clear();
  rows_.clear();
  for (const ProducerRow& row : rows) rows_[row.mark.id] = row;
}

std::vector<ProducerRow> ProducerTable::rows_at(std::uint64_t lsn) const {
  Rows earlier = rows_;
  for (std::size_t i = changes_.size(); i > 0 && changes_[i - 1].lsn > lsn; --i)
    changes_[i - 1].undo(earlier);
  std::vector<ProducerRow> rows;
  rows.reserve(earlier.size());
  for (const auto& [producer, row] : earlier) rows.push_back(row);
  return rows;
}

}  // namespace boato
