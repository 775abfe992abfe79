// SPDX-License-Identifier: Apache-2.0
// A subscription that runs ahead of one consumer of a partition's history. Topic::read would start a new one
// for each Fetch. One thread at a time uses it, and only a worker thread may read or stop it.
#pragma once

#include "node/gateway/kafka/log_tail.hpp"

namespace boato::gateway::kafka {

class ReadAhead {
 public:
  explicit ReadAhead(std::shared_ptr<CacheBudget> budget) : budget_{std::move(budget)} {}
  ~ReadAhead() { stop(); }
  ReadAhead(const ReadAhead&) = delete;
  ReadAhead& operator=(const ReadAhead&) = delete;

  [[nodiscard]] bool running() const { return subscription_.has_value(); }
  [[nodiscard]] bool covers(std::int64_t offset) const {
    return running() && offset >= begin_ && offset <= end_;
  }
  // It has the result of read_history(), which it calls whenever the subscription cannot answer.
  [[nodiscard]] Fetched read(PartitionLog& log, std::int64_t offset, std::size_t bytes_max);
  void stop();

 private:
  void start(PartitionLog& log, std::int64_t offset, const std::vector<Event>& page);
  [[nodiscard]] bool poll();

  const std::shared_ptr<CacheBudget> budget_;
  std::optional<Subscription> subscription_;
  std::deque<Event> events_;  // all that the log has from begin_ to end_
  std::int64_t begin_ = 0, end_ = 0;
};

}  // namespace boato::gateway::kafka
