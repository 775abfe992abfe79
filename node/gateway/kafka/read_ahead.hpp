// SPDX-License-Identifier: Apache-2.0
// A subscription that runs ahead of one consumer of a partition's history. Topic::read would start a new one
// for each Fetch. Loop thread only.
#pragma once

#include "node/gateway/kafka/log_tail.hpp"

namespace boato::gateway::kafka {

class ReadAhead {
 public:
  ReadAhead(std::shared_ptr<PartitionLog> log, std::shared_ptr<CacheBudget> budget)
      : log_{std::move(log)}, budget_{std::move(budget)} {}
  ~ReadAhead() { unsubscribe(); }
  ReadAhead(const ReadAhead&) = delete;
  ReadAhead& operator=(const ReadAhead&) = delete;

  // It has the result of read_history(), which it calls whenever the subscription cannot answer.
  Async<FetchedBatch> read(std::int64_t offset, std::size_t bytes_max);
  // Encodes the next batch while the consumer is busy with the last one.
  static Async<> prepare(std::shared_ptr<ReadAhead> reader, std::size_t bytes_max);

 private:
  Async<> start(const std::vector<Event>& page);
  Async<FetchedBatch> next_batch(std::size_t bytes_max);
  Async<FetchedBatch> encode(const Fetched& page, std::size_t bytes_max);
  [[nodiscard]] bool take(const std::vector<Item>& items);
  void unsubscribe();

  const std::shared_ptr<PartitionLog> log_;
  const std::shared_ptr<CacheBudget> budget_;
  Semaphore exclusive_{log_->peer().loop(), 1};  // a read waits for the preparation of its batch
  std::optional<Subscription> subscription_;
  std::deque<Event> events_;  // all that the log has from next_ to end_, and perhaps some before
  std::int64_t next_ = 0, end_ = 0;
  FetchedBatch prepared_;  // it begins at next_
};

}  // namespace boato::gateway::kafka
