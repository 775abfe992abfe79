// SPDX-License-Identifier: Apache-2.0
#include "node/store/number_table.hpp"

#include "overlay/order/merged_runs.hpp"

#include <algorithm>

namespace boato {

namespace {

std::uint64_t number_row_check(const StreamName& name, std::uint64_t generation, SeqRange announcements,
                               Bytes runs) {
  return RowCheck{"numbers"}
      .add(view(name.topic))
      .add(view(name.publisher))
      .add(name.incarnation.raw())
      .add(generation)
      .add(announcements.first.raw())
      .add(announcements.last.raw())
      .add(runs)
      .value();
}

}  // namespace

void NumberTable::create() {
  db_.run(R"sql(
CREATE TABLE IF NOT EXISTS numbers(topic INTEGER, generation INTEGER, next INTEGER, stream INTEGER,
  first INTEGER, last INTEGER, "check" INTEGER, runs BLOB);
CREATE INDEX IF NOT EXISTS by_number ON numbers(topic, generation, next);
CREATE INDEX IF NOT EXISTS by_announcement ON numbers(stream, last);
CREATE TRIGGER IF NOT EXISTS drop_numbers AFTER DELETE ON streams
  BEGIN DELETE FROM numbers WHERE stream = old.id; END;
)sql");
}

void NumberTable::insert(RowId topic, RowId stream, const StreamName& name, const NumberBlock& block) {
  if (!insert_.is_prepared()) insert_ = {db_, "INSERT INTO numbers VALUES(?, ?, ?, ?, ?, ?, ?, ?)"};
  const std::vector<std::byte> runs = merge_runs(block.runs, {});
  insert_.run(topic, block.generation(), block.end(), stream, block.announcements.first.raw(),
              block.announcements.last.raw(),
              number_row_check(name, block.generation(), block.announcements, runs), Bytes{runs});
}

void NumberTable::trim(RowId topic) {
  Statement{db_,
            "DELETE FROM numbers WHERE rowid IN (SELECT numbers.rowid FROM streams CROSS JOIN numbers ON "
            "stream = streams.id AND last < floor WHERE streams.topic = ?1)"}
      .run(topic);
}

std::vector<NumberTable::Row> NumberTable::read(RowId topic, const TopicId& id, std::uint64_t generation,
                                                std::uint64_t number, std::size_t bytes_max) {
  std::vector<Row> rows;
  if (db_.number("SELECT count(*) FROM sqlite_master WHERE name = 'numbers'") == 0) return rows;
  Statement found{db_,
                  "SELECT publisher, incarnation, first, last, floor, runs, numbers.\"check\" FROM numbers "
                  "CROSS JOIN streams ON streams.id = stream WHERE numbers.topic = ?1 AND generation = ?2 "
                  "AND next > ?3 AND last >= floor ORDER BY next LIMIT ?4"};
  std::size_t size = 0;
  for (bool more = found.first(topic, generation, std::min(number, number_max.raw()), index_page_blocks_max);
       more && size <= bytes_max; more = found.next()) {
    StreamName name{id, {}, Incarnation{found.u64(1)}};
    const SeqRange announcements{Seq{found.u64(2)}, Seq{found.u64(3)}};
    const Bytes runs = found.blob(5);
    size += runs.size();
    if (found.array(0, name.publisher.raw) &&
        number_row_check(name, generation, announcements, runs) == found.u64(6))
      rows.push_back(
          {{name.publisher, {runs.begin(), runs.end()}}, name.incarnation, announcements, Seq{found.u64(4)}});
  }
  return rows;
}

}  // namespace boato
