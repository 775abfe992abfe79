// SPDX-License-Identifier: Apache-2.0
// The newest events of a partition, from a subscription. Consumers that keep up are served from here, without
// a request to the replicas. Any thread may use it.
#pragma once

#include "node/gateway/kafka/log_reads.hpp"

#include <atomic>
#include <deque>
#include <memory>

namespace boato::gateway::kafka {

// The memory that all tails of a gateway share.
struct CacheBudget {
  std::size_t bytes_max = 0;
  std::atomic<std::size_t> bytes{0};
};

class LogTail {
 public:
  LogTail(std::int64_t end, std::shared_ptr<CacheBudget> budget)
      : budget_{std::move(budget)}, begin_{end}, end_{end} {}
  ~LogTail() { budget_->bytes -= bytes_; }
  LogTail(const LogTail&) = delete;
  LogTail& operator=(const LogTail&) = delete;

  // True: the readers must be woken. It is not true again before woken() was called.
  [[nodiscard]] bool add(const Item& item);
  void woken();
  // Evicts the events that were already here at the previous call.
  void age();

  // Empty if the offset is outside the tail.
  [[nodiscard]] std::optional<Fetched> read(std::int64_t offset, std::size_t bytes_max) const;
  // The offset behind the newest event.
  [[nodiscard]] std::int64_t end() const;
  // The topic was removed or replaced.
  [[nodiscard]] bool broken() const;

 private:
  void evict();

  const std::shared_ptr<CacheBudget> budget_;
  mutable std::mutex mutex_;
  std::deque<Event> events_;  // all that the log has from begin_ to end_
  std::int64_t begin_, end_, aged_ = 0;
  std::size_t bytes_ = 0;
  bool broken_ = false, waking_ = false;
};

}  // namespace boato::gateway::kafka
