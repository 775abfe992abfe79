// SPDX-License-Identifier: Apache-2.0
#include "node/store/tables.hpp"

#include "node/store/schema.hpp"

namespace boato {
namespace {

std::string events_where(const char* where) {
  return "SELECT " + std::string{event_columns} + " FROM events " + where;
}

}  // namespace

bool take(const Statement& from, EventRow& row) {
  row.at = from.u64(0);
  row.topic = from.u64(1);
  row.stream = from.u64(2);
  row.first = Seq{from.u64(3)};
  row.count = static_cast<std::uint16_t>(from.u64(4));
  row.time = from.u64(5);
  row.peak = from.u64(6);
  row.stored = from.u64(7);
  row.expires = from.u64(8);
  row.size = from.u64(9);
  row.state = static_cast<RowState>(from.u64(10));
  return from.array(11, row.digest.raw) && row.count > 0 && from.u64(4) == row.count &&
         row.check() == from.u64(12);
}

bool take(const Statement& from, LastValueRow& row) {
  row = {from.u64(0), from.text(1), from.u64(2), static_cast<std::uint16_t>(from.u64(3))};
  return row.check() == from.u64(4);
}

IndexEntry take_entry(const Statement& from) {
  IndexEntry entry;
  entry.at = from.u64(0);
  entry.first = Seq{from.u64(1)};
  entry.count = static_cast<std::uint16_t>(from.u64(2));
  static_cast<void>(from.array(3, entry.digest.raw));
  return entry;
}

Tables::Tables(Database& db, ChangeList* changes)
    : db_{&db},
      changes_{changes},
      store_{db,
             "SELECT incarnation, commits, arrivals, clock, logs, topics, streams, \"check\" FROM store "
             "WHERE id = 1"},
      logs_{db, "SELECT * FROM logs ORDER BY id"},
      topics_{db, "SELECT * FROM topics ORDER BY id"},
      streams_{db, "SELECT * FROM streams ORDER BY id"},
      faults_{db, "SELECT stream, first, last, at FROM faults"},
      cursors_{db, "SELECT * FROM cursors ORDER BY log, name"},
      last_values_{db, ("SELECT " + std::string{last_value_columns} + " FROM last_values").c_str()},
      entries_{db,
               "SELECT at, first, count, digest FROM events INDEXED BY by_stream WHERE stream = ?1 AND "
               "first > ?2 AND first <= ?3 ORDER BY first"},
      places_{db, "SELECT at FROM events INDEXED BY by_topic WHERE topic = ?1 AND state = 0"},
      find_entry_{db,
                  "SELECT at, first, count, digest FROM events INDEXED BY by_stream WHERE stream = ?1 AND "
                  "first = ?2 AND count = ?3"},
      find_{db, events_where("WHERE at = ?1").c_str()},
      bytes_{db, "SELECT bytes FROM events WHERE at = ?1"},
      oldest_{db,
              "SELECT at FROM events INDEXED BY by_topic WHERE topic = ?1 AND state = ?2 AND at >= ?3 "
              "ORDER BY at LIMIT 1"},
      newest_{db,
              "SELECT at FROM events INDEXED BY by_topic WHERE topic = ?1 AND state = 0 AND at < ?2 ORDER "
              "BY at DESC LIMIT 1"},
      next_expired_{db,
                    "SELECT at FROM events INDEXED BY by_expiry WHERE expires > 0 AND state <> 1 AND "
                    "expires <= ?1 ORDER BY expires LIMIT 1 OFFSET ?2"},
      next_expiry_{
          db,
          "SELECT expires FROM events INDEXED BY by_expiry WHERE expires > 0 AND state <> 1 ORDER BY "
          "expires LIMIT 1"},
      find_last_{db,
                 "SELECT topic, key, at, place, \"check\" FROM last_values WHERE topic = ?1 AND key = ?2"},
      is_last_{db, "SELECT 1 FROM last_values INDEXED BY by_place WHERE at = ?1 LIMIT 1"},
      has_events_{db, "SELECT 1 FROM events INDEXED BY by_stream WHERE stream = ?1 LIMIT 1"},
      sizes_{db, "SELECT at, size FROM events INDEXED BY by_topic WHERE topic = ?1"} {}

std::optional<StoreRow> Tables::load_store() {
  if (!store_.first()) return std::nullopt;
  const StoreRow row{store_.u64(0), store_.u64(1), store_.u64(2), store_.u64(3),
                     store_.u64(4), store_.u64(5), store_.u64(6)};
  const bool good = row.check() == store_.u64(7);
  store_.end();
  return good ? std::optional{row} : std::nullopt;
}

bool Tables::take_log(LogRow& row) const {
  row.id = logs_.u64(0);
  bool good = logs_.array(1, row.name.domain.raw);
  row.name.generation = logs_.u64(2);
  row.meta.cid = logs_.u64(3);
  row.meta.config = logs_.text(4);
  row.meta.promised.round = logs_.u64(5);
  good = logs_.array(6, row.meta.promised.peer.raw) && good;
  row.meta.promised.incarnation = Incarnation{logs_.u64(7)};
  row.meta.no_hold_le.round = logs_.u64(8);
  good = logs_.array(9, row.meta.no_hold_le.peer.raw) && good;
  row.meta.no_hold_le.incarnation = Incarnation{logs_.u64(10)};
  row.meta.snap_lsn = logs_.u64(11);
  row.meta.snap_chain = logs_.text(12);
  row.meta.applied = logs_.u64(13);
  return good && row.check() == logs_.u64(14);
}

bool Tables::take_cursor(DurableCursor& cursor) const {
  cursor.name = cursors_.text(1);
  bool good = cursors_.array(2, cursor.topic.raw);
  cursor.attach = cursors_.u64(3);
  good = cursors_.array(4, cursor.owner.raw) && good;
  cursor.position = cursors_.text(5);
  cursor.expires_us = cursors_.u64(6);
  return good && cursor_check(cursors_.u64(0), cursor) == cursors_.u64(7);
}

bool Tables::take_topic(TopicRow& row) const {
  row.id = topics_.u64(0);
  row.log = topics_.u64(1);
  const bool good = topics_.array(2, row.topic.raw);
  row.retain = {Duration{static_cast<std::int64_t>(topics_.u64(3))}, topics_.u64(4), topics_.u64(5)};
  row.rows = topics_.u64(6);
  row.events = topics_.u64(7);
  row.size = topics_.u64(8);
  row.sum = {topics_.u64(9), topics_.u64(10)};
  row.peak = topics_.u64(11);
  return good && row.check() == topics_.u64(12);
}

bool take(const Statement& from, StreamRow& row) {
  row.id = from.u64(0);
  row.topic = from.u64(1);
  const bool good = from.array(2, row.publisher.raw);
  row.incarnation = Incarnation{from.u64(3)};
  row.held = Seq{from.u64(4)};
  row.floor = Seq{from.u64(5)};
  row.rows = from.u64(6);
  row.sum = {from.u64(7), from.u64(8)};
  return good && row.check() == from.u64(9);
}

void Tables::save(const StoreRow& row) {
  changes_->add(Change::save_store, wal_store_format, row.incarnation, row.commits, row.arrivals, row.clock,
                row.logs, row.topics, row.streams, row.check());
}

void Tables::save(const LogRow& row) {
  const LogMeta& meta = row.meta;
  changes_->add(Change::save_log, row.id, view(row.name.domain), row.name.generation, meta.cid,
                std::string_view{meta.config}, meta.promised.round, view(meta.promised.peer),
                meta.promised.incarnation.raw(), meta.no_hold_le.round, view(meta.no_hold_le.peer),
                meta.no_hold_le.incarnation.raw(), meta.snap_lsn, std::string_view{meta.snap_chain},
                meta.applied, row.check());
}

void Tables::save(const TopicRow& row) {
  changes_->add(Change::save_topic, row.id, row.log, view(row.topic), row.retain.age.count(),
                row.retain.bytes, row.retain.events, row.rows, row.events, row.size, row.sum.a, row.sum.b,
                row.peak, row.check());
}

void Tables::save(const StreamRow& row) {
  changes_->add(Change::save_stream, row.id, row.topic, view(row.publisher), row.incarnation.raw(),
                row.held.raw(), row.floor.raw(), row.rows, row.sum.a, row.sum.b, row.check());
}

void Tables::save(RowId log, const DurableCursor& cursor) {
  changes_->add(Change::save_cursor, log, std::string_view{cursor.name}, view(cursor.topic), cursor.attach,
                view(cursor.owner), std::string_view{cursor.position}, cursor.expires_us,
                cursor_check(log, cursor));
}

void Tables::save(const LastValueRow& row) {
  changes_->add(Change::save_last_value, row.topic, std::string_view{row.key}, row.at, row.index,
                row.check());
}

void Tables::save(RowId stream, const Fault& fault) {
  changes_->add(Change::save_fault, stream, fault.range.first.raw(), fault.range.last.raw(), fault.at);
}

void Tables::drop_cursor(RowId log, std::string_view name) { changes_->add(Change::drop_cursor, log, name); }
void Tables::drop_fault(RowId stream, SeqRange range) {
  changes_->add(Change::drop_fault, stream, range.first.raw());
}

template <class Payload>
void Tables::insert_with(const EventRow& row, const Payload& payload) {
  changes_->add(Change::insert_event, row.at, row.topic, row.stream, row.first.raw(), row.count, row.time,
                row.peak, row.stored, row.expires, row.size, row.state, view(row.digest), row.check(),
                payload);
}

void Tables::insert(const EventRow& row, Bytes bytes) { insert_with(row, bytes); }
void Tables::insert(const EventRow& row, WalPosition bytes) { insert_with(row, bytes.location()); }

void Tables::drop_event(RowId at) { changes_->add(Change::drop_event, at); }

void Tables::save_state(const EventRow& row) {
  changes_->add(row.state == RowState::expired ? Change::expire_event : Change::set_event_state, row.at,
                row.state, row.check());
}

std::optional<StreamRow> Tables::find_stream(RowId id) {
  apply();
  if (!find_stream_.is_prepared()) find_stream_ = {*db_, "SELECT * FROM streams WHERE id = ?"};
  if (!find_stream_.first(id)) return std::nullopt;
  StreamRow row;
  const bool good = take(find_stream_, row);
  find_stream_.end();
  if (good) return row;
  db_->fail(Trouble::damaged, "the row of a stream is corrupt");
  return std::nullopt;
}

std::optional<RowId> Tables::stream_id(RowId topic, const PeerId& publisher, Incarnation incarnation) {
  apply();
  if (!stream_id_.is_prepared())
    stream_id_ = {*db_, "SELECT id FROM streams WHERE topic = ? AND publisher = ? AND incarnation = ?"};
  if (!stream_id_.first(topic, view(publisher), incarnation.raw())) return std::nullopt;
  const RowId id = stream_id_.u64(0);
  stream_id_.end();
  return id;
}

std::vector<RowId> Tables::streams_of(RowId topic) {
  apply();
  std::vector<RowId> ids;
  Statement rows{*db_, "SELECT id FROM streams WHERE topic = ?"};
  for (bool row = rows.first(topic); row; row = rows.next()) ids.push_back(rows.u64(0));
  return ids;
}

std::optional<IndexEntry> Tables::find_entry(RowId stream, SeqRange range) {
  apply();
  if (!find_entry_.first(stream, range.first.raw(), range.count())) return std::nullopt;
  const IndexEntry entry = take_entry(find_entry_);
  find_entry_.end();
  return entry;
}

std::optional<Tables::Found> Tables::find(RowId at) {
  apply();
  if (!find_.first(at)) return std::nullopt;
  Found found;
  found.good = take(find_, found.row) && found.row.at == at;
  find_.end();
  return found;
}

std::optional<std::vector<std::byte>> Tables::bytes(const EventRow& row, PayloadReader& payloads) {
  apply();
  if (!bytes_.first(row.at)) return std::nullopt;
  auto found = payloads.read(bytes_, 0, row.size);
  bytes_.end();
  return found;
}

std::optional<RowId> Tables::oldest(RowId topic, RowState state, RowId from) {
  apply();
  if (!oldest_.first(topic, state, from)) return std::nullopt;
  const RowId at = oldest_.u64(0);
  oldest_.end();
  return at;
}

std::optional<RowId> Tables::newest(RowId topic, RowId under) {
  apply();
  if (!newest_.first(topic, under)) return std::nullopt;
  const RowId at = newest_.u64(0);
  newest_.end();
  return at;
}

std::optional<RowId> Tables::next_expired(std::uint64_t clock, std::size_t skip) {
  apply();
  if (!next_expired_.first(clock, skip)) return std::nullopt;
  const RowId at = next_expired_.u64(0);
  next_expired_.end();
  return at;
}

std::optional<std::uint64_t> Tables::next_expiry() {
  apply();
  if (!next_expiry_.first()) return std::nullopt;
  const std::uint64_t expires = next_expiry_.u64(0);
  next_expiry_.end();
  return expires;
}

std::optional<LastValueRow> Tables::find_last_value(RowId topic, std::string_view key) {
  apply();
  if (!find_last_.first(topic, key)) return std::nullopt;
  LastValueRow row;
  const bool good = take(find_last_, row);
  find_last_.end();
  return good ? std::optional{std::move(row)} : std::nullopt;
}

bool Tables::is_last_value(RowId at) {
  apply();
  const bool found = is_last_.first(at);
  is_last_.end();
  return found;
}

void Tables::drop_last_values(RowId at) { changes_->add(Change::drop_last_values, at); }

bool Tables::has_events(RowId stream) {
  apply();
  const bool found = has_events_.first(stream);
  has_events_.end();
  return found;
}

std::vector<std::pair<RowId, std::uint64_t>> Tables::sizes(RowId topic) {
  apply();
  std::vector<std::pair<RowId, std::uint64_t>> all;
  for (bool row = sizes_.first(topic); row; row = sizes_.next())
    all.emplace_back(sizes_.u64(0), sizes_.u64(1));
  sizes_.end();
  return all;
}

}  // namespace boato
