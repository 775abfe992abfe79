// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/log_reads.hpp"

#include <boato/compaction.hpp>

#include "node/gateway/kafka/mapping.hpp"

#include <random>

namespace boato::gateway::kafka {
namespace {

constexpr std::size_t scan_page_bytes = std::size_t{4} << 20;

constexpr int producer_random_bits = 31;

}  // namespace

Async<Result<void>> scan_log(AsyncPeer& peer, const Topic& topic, std::uint64_t first, std::uint64_t last,
                             std::function<bool(const LogPage&)> visit, Duration within) {
  const auto deadline = std::chrono::steady_clock::now() + within;
  while (first <= last) {
    if (std::chrono::steady_clock::now() > deadline)
      co_return Error{Errc::timeout, "the log is too long to search"};
    const auto page = co_await peer.read(topic, first, scan_page_bytes);
    if (!page) co_return page.error();
    if (!visit(*page) || page->end) break;
    first = page->next;
  }
  co_return {};
}

Code read_error_code(const Error& error) {
  switch (error.code) {
    case Errc::no_such:
    case Errc::bad_name: return Code::unknown_topic_or_partition;
    case Errc::not_allowed: return Code::topic_authorization_failed;
    default: return Code::not_leader_or_follower;
  }
}

std::int64_t first_offset(const Topic& topic, const LogBounds& bounds) {
  return is_compacted(topic.contract()) ? 0 : static_cast<std::int64_t>(bounds.first) - 1;
}

Async<Fetched> read_history(PartitionLog& log, std::int64_t offset, std::size_t bytes_max) {
  if (offset < 0) co_return Fetched{Code::offset_out_of_range};
  const auto topic = co_await log.open();
  if (!topic) co_return Fetched{read_error_code(topic.error())};
  const std::uint64_t number = static_cast<std::uint64_t>(offset) + 1;
  auto page = co_await log.peer().read(*topic, number, bytes_max);
  if (!page) co_return Fetched{Code::not_leader_or_follower};
  const bool has_holes = is_compacted(topic->contract());
  if (page->events.empty() || (page->events.front().number() != number && !has_holes)) {
    const auto bounds = co_await log.peer().bounds(*topic, std::nullopt);
    if (!bounds) co_return Fetched{Code::not_leader_or_follower};
    if ((number < bounds->first && !has_holes) || number > bounds->last + 1)
      co_return Fetched{Code::offset_out_of_range};
  }
  Fetched fetched{Code::none, std::move(page->events), !page->end};
  if (page->next > number) fetched.end = static_cast<std::int64_t>(page->next) - 1;
  co_return std::move(fetched);
}

FetchedBatch encode_fetched(const Fetched& fetched, std::size_t bytes_max) {
  FetchedBatch batch{fetched.code};
  if (fetched.more) batch.bytes.reserve(bytes_max);
  batch.count = append_batch(fetched.events, fetched.end, bytes_max, batch.bytes);
  if (batch.count > 0) batch.next = offset_of(fetched.events[batch.count - 1]) + 1;
  if (batch.count == fetched.events.size()) batch.next = std::max(batch.next, fetched.end);
  batch.more = fetched.more || batch.count < fetched.events.size();
  return batch;
}

std::int64_t new_producer_id() {
  const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
  return (now.time_since_epoch().count() & UINT32_MAX) << producer_random_bits |
         (std::random_device{}() & INT32_MAX);
}

Async<Result<std::optional<Sequences>>> find_sequences(AsyncPeer& peer, const Topic& topic,
                                                       const ProducerStamp& batch) {
  const auto bounds = co_await peer.bounds(topic, std::nullopt);
  if (!bounds) co_return bounds.error();
  std::optional<Sequences> found;
  for (std::uint64_t records = look_back_records / 512; records <= look_back_records; records *= 8) {
    found.reset();
    const std::uint64_t first = number_before(bounds->last + 1, records, bounds->first);
    // Compaction may have removed newer records of the producer than those before a hole.
    std::uint64_t next = first;
    const auto go_to = [&](std::uint64_t number) {
      if (std::exchange(next, number) != number && is_compacted(topic.contract())) found.reset();
    };
    const auto scanned = co_await scan_log(peer, topic, first, bounds->last, [&](const LogPage& page) {
      for (const Event& event : page.events) {
        go_to(event.number());
        ++next;
        if (const auto stamp = stamp_of(event); stamp && stamp->id == batch.id)
          (found ? *found : found.emplace(*stamp)).note(*stamp, offset_of(event));
      }
      go_to(page.next);
      return true;
    });
    if (!scanned) co_return scanned.error();
    if (first == bounds->first || (found && found->reaches(batch))) break;
  }
  co_return found;
}

}  // namespace boato::gateway::kafka
