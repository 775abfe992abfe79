// SPDX-License-Identifier: Apache-2.0
// A subscription that runs ahead of one consumer of a partition's history. Topic::read would start a new one
// for each Fetch. Its functions wait, and belong on worker threads.
#pragma once

#include "node/gateway/kafka/log_tail.hpp"

namespace boato::gateway::kafka {

class ReadAhead {
 public:
  explicit ReadAhead(std::shared_ptr<CacheBudget> budget) : budget_{std::move(budget)} {}
  ~ReadAhead() { stop(); }
  ReadAhead(const ReadAhead&) = delete;
  ReadAhead& operator=(const ReadAhead&) = delete;

  // It has the result of read_history(), which it calls whenever the subscription cannot answer.
  [[nodiscard]] FetchedBatch read(PartitionLog& log, std::int64_t offset, std::size_t bytes_max);
  // Encodes the next batch while the consumer is busy with the last one.
  void prepare(std::size_t bytes_max);
  void stop();

 private:
  void start(PartitionLog& log, const std::vector<Event>& page);
  [[nodiscard]] FetchedBatch next_batch(std::size_t bytes_max);
  [[nodiscard]] bool poll();
  void unsubscribe();

  const std::shared_ptr<CacheBudget> budget_;
  std::mutex mutex_;
  std::optional<Subscription> subscription_;
  std::deque<Event> events_;  // all that the log has from next_ to end_, and perhaps some before
  std::int64_t next_ = 0, end_ = 0;
  FetchedBatch prepared_;  // it begins at next_
};

}  // namespace boato::gateway::kafka
