// SPDX-License-Identifier: Apache-2.0
#include "node/store/change_list.hpp"

namespace boato {
namespace {

constexpr std::size_t kept_change_bytes = std::size_t{1} << 20;

// A topic or stream is updated in place, because replacing its row would rewrite its index too.
const char* sql_of(Change change) {
  switch (change) {
    case Change::save_store:
      return "INSERT OR REPLACE INTO store VALUES(1, max(?, ifnull((SELECT format FROM store), 0)), ?, ?, ?, "
             "?, ?, ?, ?, ?)";
    case Change::save_log:
      return "INSERT OR REPLACE INTO logs VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)";
    case Change::save_topic:
      return "INSERT INTO topics VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13) ON "
             "CONFLICT(id) DO "
             "UPDATE SET (retain_age, retain_bytes, retain_events, rows, events, size, sum_a, sum_b, peak, "
             "\"check\") = (?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13)";
    case Change::save_stream:
      return "INSERT INTO streams VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10) ON CONFLICT(id) DO "
             "UPDATE SET (held, floor, rows, sum_a, sum_b, \"check\") = (?5, ?6, ?7, ?8, ?9, ?10)";
    case Change::save_cursor: return "INSERT OR REPLACE INTO cursors VALUES(?, ?, ?, ?, ?, ?, ?, ?)";
    case Change::save_last_value: return "INSERT OR REPLACE INTO last_values VALUES(?, ?, ?, ?, ?)";
    case Change::save_fault: return "INSERT OR REPLACE INTO faults VALUES(?, ?, ?, ?)";
    case Change::save_segment: return "INSERT OR REPLACE INTO segments VALUES(?, ?, ?, ?, ?, ?)";
    case Change::save_wal_position: return "INSERT OR REPLACE INTO wal VALUES(1, ?, ?)";
    case Change::insert_event: return "INSERT INTO events VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)";
    case Change::insert_order: return "INSERT INTO orders VALUES(?, ?, ?, ?)";
    case Change::set_event_state: return "UPDATE events SET state = ?2, \"check\" = ?3 WHERE at = ?1";
    case Change::set_event_bytes: return "UPDATE events SET bytes = ?2 WHERE at = ?1";
    case Change::expire_event:
      return "UPDATE events SET state = ?2, \"check\" = ?3, bytes = NULL, size = 0 WHERE at = ?1";
    case Change::drop_cursor: return "DELETE FROM cursors WHERE log = ? AND name = ?";
    case Change::drop_fault: return "DELETE FROM faults WHERE stream = ? AND first = ?";
    case Change::drop_event: return "DELETE FROM events WHERE at = ?";
    case Change::drop_last_values: return "DELETE FROM last_values WHERE at = ?";
    case Change::drop_stream: return "DELETE FROM streams WHERE id = ?";
    case Change::drop_segment: return "DELETE FROM segments WHERE id = ?";
    case Change::drop_topic: return "DELETE FROM topics WHERE id = ?";
    case Change::drop_log: return "DELETE FROM logs WHERE id = ?";
    case Change::drop_events_of_topic: return "DELETE FROM events WHERE topic = ?";
    case Change::drop_last_values_of_topic: return "DELETE FROM last_values WHERE topic = ?";
    case Change::drop_faults_of_topic:
      return "DELETE FROM faults WHERE stream IN (SELECT id FROM streams WHERE topic = ?)";
    case Change::drop_streams_of_topic: return "DELETE FROM streams WHERE topic = ?";
    case Change::drop_cursors_of_log: return "DELETE FROM cursors WHERE log = ?";
    case Change::drop_orders_of_log: return "DELETE FROM orders WHERE log = ?";
    case Change::save_ended: return "INSERT OR REPLACE INTO ended VALUES(?, ?, ?, ?, ?, ?)";
    case Change::drop_ended_of_stream: return "DELETE FROM ended WHERE stream = ?";
    case Change::drop_ended_of_topic: return "DELETE FROM ended WHERE topic = ?";
    case Change::count: break;
  }
  return "";
}

}  // namespace

void ChangeList::encode(Bytes value) {
  encoded_.push_back(std::byte{1});
  append_varint(value.size(), encoded_);
  encoded_.insert(encoded_.end(), value.begin(), value.end());
}

void ChangeList::on_logged() {
  encoded_.erase(encoded_.begin(),
                 encoded_.begin() + static_cast<std::ptrdiff_t>(std::exchange(applied_, 0)));
  logged_ = encoded_.size();
}

void ChangeList::apply() { replay(Bytes{encoded_}.subspan(std::exchange(applied_, encoded_.size()))); }

void ChangeList::clear() {
  encoded_.clear();
  if (encoded_.capacity() > kept_change_bytes) encoded_.shrink_to_fit();
  logged_ = applied_ = 0;
}

void ChangeList::replay(Bytes changes) {
  for (ByteReader in{changes}; in.left() > 0 && db_.trouble() == Trouble::none;)
    if (!run_next(in)) db_.fail(Trouble::damaged, "its write-ahead log has a malformed change");
}

bool ChangeList::run_next(ByteReader& in) {
  const std::uint8_t number = in.be<std::uint8_t>();
  if (number >= statements_.size()) return false;
  Statement& statement = statements_[number];
  if (!statement.is_prepared()) statement = Statement{db_, sql_of(static_cast<Change>(number))};
  for (int place = 1; place <= statement.parameters(); ++place) {
    const bool is_blob = in.be<std::uint8_t>() != 0;
    const std::uint64_t value = in.varint();
    if (is_blob)
      statement.bind(place, in.bytes(value));
    else
      statement.bind(place, value);
  }
  if (!in.ok()) return false;
  statement.next();
  statement.end();
  return true;
}

}  // namespace boato
