// SPDX-License-Identifier: Apache-2.0
#include "node/store/number_indexer.hpp"

#include "node/store/packed_row.hpp"
#include "node/store/tables.hpp"
#include "overlay/wire/batch.hpp"

#include <algorithm>
#include <string>

namespace boato {

namespace {

constexpr std::uint64_t index_after_announcements = 1024;
constexpr std::size_t index_step_runs = 4096;

}  // namespace

void NumberIndexer::on_change(const TopicRow& topic, std::uint64_t announcements) {
  if (!topic.retain.is_order_channel) return;
  auto& changes = changes_[topic.id];
  changes += announcements;
  if (changes < index_after_announcements) return;
  changes_.erase(topic.id);
  due_.emplace(topic.id, topic.topic);
}

void NumberIndexer::forget(RowId topic) {
  changes_.erase(topic);
  due_.erase(topic);
}

std::vector<NumberIndexer::Unindexed> NumberIndexer::find_unindexed(RowId topic, const TopicId& id) {
  Statement streams{
      db_,
      "SELECT id, publisher, incarnation, held, max(floor, ifnull((SELECT max(last) FROM numbers WHERE "
      "stream = streams.id), 0)) AS done FROM streams WHERE topic = ?1 AND done < held ORDER BY id"};
  std::vector<Unindexed> parts;
  for (bool found = streams.first(topic); found; found = streams.next()) {
    Unindexed part{streams.u64(0),
                   {id, {}, Incarnation{streams.u64(2)}},
                   {Seq{streams.u64(4) + 1}, Seq{streams.u64(3)}}};
    if (streams.array(1, part.name.publisher.raw)) parts.push_back(part);
  }
  return parts;
}

std::vector<NumberBlock> NumberIndexer::make_blocks(const Unindexed& part, std::size_t& budget) {
  // A packed row can begin before the part.
  Statement rows{db_, ("SELECT " + std::string{event_columns} +
                       ", bytes FROM events INDEXED BY by_stream WHERE stream = ?1 AND first BETWEEN ?2 - ?4 "
                       "AND ?3 AND first + count > ?2 ORDER BY first")
                          .c_str()};
  std::vector<NumberBlock> blocks;
  for (bool found = rows.first(part.stream, part.announcements.first.raw(), part.announcements.last.raw(),
                               wire::batch_events_max);
       found && budget > 0; found = rows.next()) {
    EventRow row;
    const auto stored = take(rows, row) ? payloads_.read(rows, 13, row.size) : std::nullopt;
    if (!stored || !has_digest(part.name, row.first, row.count, *stored, row.digest)) break;
    for (const RowBatch& batch : batches_of(row, *stored)) {
      const auto announcement = parse_announcement(batch.bytes);
      if (!announcement || batch.first < part.announcements.first) continue;
      extend_blocks(blocks, *announcement);
      budget -= std::clamp<std::size_t>(announcement->runs.size(), std::min<std::size_t>(budget, 1), budget);
    }
  }
  payloads_.close();
  return blocks;
}

bool NumberIndexer::step() {
  auto topic = due_.extract(due_.begin());
  NumberTable table{db_};
  db_.run("BEGIN IMMEDIATE");
  table.create();
  table.trim(topic.key());
  std::size_t budget = index_step_runs;
  for (const Unindexed& part : find_unindexed(topic.key(), topic.mapped()))
    for (const NumberBlock& block : make_blocks(part, budget))
      table.insert(topic.key(), part.stream, part.name, block);
  if (!db_.run("COMMIT")) return false;
  if (budget == 0) due_.insert(std::move(topic));
  return true;
}

}  // namespace boato
