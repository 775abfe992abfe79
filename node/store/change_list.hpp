// SPDX-License-Identifier: Apache-2.0
// The changes that the store makes to its database. A change is a numbered SQL statement with its values. The
// write-ahead log stores the changes, and the database gets them later and in larger groups.
//
//   change = number u8 | values, as many as the statement has
//   value  = 0 | varint    or    1 | length varint | bytes
#pragma once

#include "node/store/sqlite.hpp"
#include "overlay/base/bytes.hpp"

#include <array>
#include <vector>

namespace boato {

// The numbers are part of the store format.
enum class Change : std::uint8_t {
  save_store,
  save_log,
  save_topic,
  save_stream,
  save_cursor,
  save_last_value,
  save_fault,
  save_segment,
  save_wal_position,
  insert_event,
  insert_order,
  set_event_state,
  set_event_bytes,
  expire_event,
  drop_cursor,
  drop_fault,
  drop_event,
  drop_last_values,
  drop_stream,
  drop_segment,
  drop_topic,
  drop_log,
  drop_events_of_topic,
  drop_last_values_of_topic,
  drop_faults_of_topic,
  drop_streams_of_topic,
  drop_cursors_of_log,
  drop_orders_of_log,
  save_ended,
  drop_ended_of_stream,
  drop_ended_of_topic,
  count,
};

class ChangeList {
 public:
  explicit ChangeList(Database& db) : db_{db} {}

  template <class... Values>
  void add(Change change, const Values&... values) {
    encoded_.push_back(static_cast<std::byte>(change));
    (encode(values), ...);
  }
  [[nodiscard]] Bytes unlogged() const { return Bytes{encoded_}.subspan(logged_); }
  void on_logged();
  [[nodiscard]] std::size_t unapplied_bytes() const { return encoded_.size() - applied_; }

  // Runs the changes that the database lacks. An error becomes the trouble of the database.
  void apply();
  void replay(Bytes changes);
  void clear();

 private:
  void encode(Bytes value);
  void encode(std::string_view value) { encode(bytes(value)); }
  template <class Integer>
  requires std::is_integral_v<Integer> || std::is_enum_v<Integer>
  void encode(Integer value) {
    encoded_.push_back(std::byte{0});
    append_varint(static_cast<std::uint64_t>(value), encoded_);
  }
  [[nodiscard]] bool run_next(ByteReader& in);

  Database& db_;
  std::array<Statement, static_cast<std::size_t>(Change::count)> statements_;  // prepared at their first use
  std::vector<std::byte> encoded_;
  std::size_t logged_ = 0, applied_ = 0;
};

}  // namespace boato
