// SPDX-License-Identifier: Apache-2.0
// Records as events, and events as records. docs/guide/kafka.md describes the stored format.
#pragma once

#include <boato/topic.hpp>

#include "node/gateway/kafka/records.hpp"

#include <deque>

namespace boato::gateway::kafka {

// An envelope adds at most this to the key, the value and the headers of a record.
inline constexpr std::size_t envelope_bytes_max = 16;

inline constexpr std::int32_t batch_records_max = 65536;

// The events of one Topic::publish_all. They are views into the records.
class EventChunk {
 public:
  explicit EventChunk(std::size_t payload_max) : payload_max_{payload_max} {}

  // An unlimited chunk takes a whole batch. In a compacted topic, each event needs a key.
  void set_mode(bool unlimited, bool compacted) {
    unlimited_ = unlimited;
    compacted_ = compacted;
  }
  // False: the chunk is full. An empty chunk takes any record.
  bool add(const Record& record);
  // Marks the chunk as these records of an idempotent producer.
  void stamp(const ProducerStamp& stamp);
  void clear();
  [[nodiscard]] const std::vector<BatchEvent>& events() const { return events_; }

 private:
  // False: some header is no attribute.
  bool add_headers(std::string_view headers, std::vector<Attribute>& attributes);
  Bytes keep(std::string data) { return bytes(kept_.emplace_back(std::move(data))); }

  std::size_t payload_max_, bytes_ = 0;
  bool unlimited_ = false, compacted_ = false;
  std::vector<BatchEvent> events_;
  std::deque<std::string> kept_;
};

[[nodiscard]] inline std::int64_t offset_of(const Event& event) {
  return static_cast<std::int64_t>(event.number()) - 1;
}
[[nodiscard]] std::int64_t time_of(const Event& event);
// Only the first event of a chunk has a stamp.
[[nodiscard]] std::optional<ProducerStamp> stamp_of(const Event& event);

// Appends the events as one batch, as far as `out` stays within `size_max`. The first
// event is appended whatever its size. Returns how many were appended. If that is all of them, the batch
// reaches to `end`.
std::size_t append_batch(std::span<const Event> events, std::int64_t end, std::size_t size_max,
                         std::string& out);

}  // namespace boato::gateway::kafka
