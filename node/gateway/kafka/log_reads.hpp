// SPDX-License-Identifier: Apache-2.0
// Reads of a partition's history. Loop thread only, except for encode_fetched().
#pragma once

#include "node/gateway/kafka/catalog.hpp"
#include "node/gateway/kafka/sequences.hpp"

namespace boato::gateway::kafka {

// What a consumer is told about an error. Clients retry all but the errors about the topic itself.
[[nodiscard]] Code read_error_code(const Error& error);

// Compaction does not move the first offset.
[[nodiscard]] std::int64_t first_offset(const Topic& topic, const LogBounds& bounds);

struct Fetched {
  Code code = Code::none;
  std::vector<Event> events{};
  bool more = false;     // the log has further events
  std::int64_t end = 0;  // if not 0: the log has no further event before this offset
};
// The events from an offset on, until their payloads reach about `bytes_max`.
Async<Fetched> read_history(PartitionLog& log, std::int64_t offset, std::size_t bytes_max);

struct FetchedBatch {
  Code code = Code::none;
  std::string bytes{};
  std::size_t count = 0;
  std::int64_t next = 0;  // the offset behind it, unless it has no bytes
  bool more = false;
};
// As many of the events as fit into `bytes_max`, but at least one.
[[nodiscard]] FetchedBatch encode_fetched(const Fetched& fetched, std::size_t bytes_max);

// Calls `visit` for the pages with the numbers `first` to `last`, until it returns false.
Async<Result<void>> scan_log(AsyncPeer& peer, const Topic& topic, std::uint64_t first, std::uint64_t last,
                             std::function<bool(const LogPage&)> visit,
                             Duration within = std::chrono::seconds{20});

inline constexpr std::uint64_t look_back_records = 65536;
[[nodiscard]] inline std::uint64_t number_before(std::uint64_t number, std::uint64_t distance,
                                                 std::uint64_t lowest) {
  return std::max(number - std::min(number, distance), lowest);
}

// The ID contains the time of its creation, because gateways of release 0.3.0 bound their search by it.
[[nodiscard]] std::int64_t new_producer_id();
// Searches the end of the log for the records of this batch's producer.
Async<Result<std::optional<Sequences>>> find_sequences(AsyncPeer& peer, const Topic& topic,
                                                       const ProducerStamp& batch);

}  // namespace boato::gateway::kafka
