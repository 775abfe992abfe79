// SPDX-License-Identifier: Apache-2.0
#include "node/store/ended_table.hpp"

namespace boato {

namespace {

constexpr const char* ended_schema = R"sql(
CREATE TABLE ended(topic INTEGER, position INTEGER, tag INTEGER, stream INTEGER, last INTEGER, "check" INTEGER,
                   PRIMARY KEY(topic, position)) WITHOUT ROWID;
CREATE INDEX ended_tags ON ended(topic, tag);
CREATE INDEX ended_streams ON ended(stream);
UPDATE store SET format = 4;
)sql";

EndedRow take_ended(const Statement& from) {
  return {from.u64(0), from.u64(1), StreamTag{from.u64(2)}, from.u64(3), Seq{from.u64(4)}};
}

}  // namespace

std::uint64_t EndedRow::check() const {
  return RowCheck{"ended"}.add(topic).add(position).add(tag.raw()).add(stream).add(last.raw()).value();
}

void EndedRow::save(ChangeList& changes) const {
  changes.add(Change::save_ended, topic, position, tag.raw(), stream, last.raw(), check());
}

EndedTable::EndedTable(Database& db)
    : db_{db}, exists_{db.number("SELECT count(*) FROM sqlite_master WHERE name = 'ended'") > 0} {
  if (!exists_) return;
  by_tag_ = {db,
             "SELECT * FROM ended INDEXED BY ended_tags WHERE topic = ? AND tag = ? AND position <= ? ORDER "
             "BY position DESC"};
  by_stream_ = {
      db, "SELECT * FROM ended INDEXED BY ended_streams WHERE stream = ? ORDER BY topic DESC, position DESC"};
  end_ = {db, "SELECT max(position) FROM ended WHERE topic = ?"};
}

bool EndedTable::create(Database& db) { return db.run(ended_schema); }

EndedRow EndedTable::take_intact(const Statement& from) {
  const EndedRow row = take_ended(from);
  if (row.check() != from.u64(5)) db_.fail(Trouble::damaged, "an entry of an ended stream is corrupt");
  return row;
}

EndedAnswer EndedTable::read(RowId topic, const EndedQuery& query) {
  EndedAnswer answer;
  if (!exists_) return answer;
  Statement streams{db_, "SELECT * FROM streams WHERE id = ?"};
  const auto add = [&](const Statement& from) {
    const EndedRow row = take_intact(from);
    StreamRow stream;
    if (!streams.first(row.stream) || !take(streams, stream) || stream.topic != topic)
      return db_.fail(Trouble::damaged, "the row of an ended stream is corrupt");
    answer.entries.push_back(
        {row.position, row.tag, stream.publisher, stream.incarnation, row.last, stream.floor, stream.held});
  };
  Statement page{db_, "SELECT * FROM ended WHERE topic = ? AND position > ? ORDER BY position LIMIT ?"};
  if (query.is_by_tag()) {
    for (const StreamTag tag : query.tags)
      if (by_tag_.first(topic, tag.raw(), query.position)) add(by_tag_);
  } else {
    for (bool found = page.first(topic, query.position, list_page_entries); found; found = page.next())
      add(page);
  }
  if (page.first(topic, 0, 1)) answer.first = page.u64(1);
  if (Statement count{db_, "SELECT events FROM topics WHERE id = ?"}; count.first(topic))
    answer.events = count.u64(0);
  return answer;
}

std::optional<EndedRow> EndedTable::newest_of(RowId stream) {
  if (!exists_ || !by_stream_.first(stream)) return std::nullopt;
  return take_intact(by_stream_);
}

ListPosition EndedTable::end(RowId topic) { return exists_ && end_.first(topic) ? end_.u64(0) : 0; }

void EndedTable::each(const std::function<void(const EndedRow&, bool)>& visit) {
  if (!exists_) return;
  Statement rows{db_, "SELECT * FROM ended ORDER BY topic, position"};
  for (bool found = rows.first(); found; found = rows.next()) {
    const EndedRow row = take_ended(rows);
    visit(row, row.check() == rows.u64(5));
  }
}

bool EndedTable::verify() {
  bool is_sound = true;
  each([&](const EndedRow& row, bool is_intact) {
    is_sound = is_sound && is_intact && by_tag_.first(row.topic, row.tag.raw(), row.position) &&
               by_tag_.u64(1) == row.position && by_stream_.first(row.stream) &&
               by_stream_.u64(1) >= row.position;
  });
  return is_sound;
}

}  // namespace boato
