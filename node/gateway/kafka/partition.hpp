// SPDX-License-Identifier: Apache-2.0
// A partition that clients use at this node. Loop thread only.
#pragma once

#include "node/gateway/kafka/appender.hpp"
#include "node/gateway/kafka/read_ahead.hpp"
#include "node/loop/loop.hpp"

namespace boato::gateway::kafka {

class Partition : public std::enable_shared_from_this<Partition> {
 public:
  Partition(Loop& loop, std::shared_ptr<PartitionLog> log, const BatchLimits& limits,
            std::shared_ptr<CacheBudget> budget)
      : loop_{loop}, log_{std::move(log)}, budget_{std::move(budget)}, appender_{*log_, limits} {}

  // Batches are published in the order of the calls. `done` must keep the batch's memory alive.
  void append(const Append& append, std::function<void(const Appended&)> done);

  // Subscribes to the partition unless it has done so. `done` may run at once.
  void follow(std::function<void(Code)> done);
  // Null unless follow() has succeeded.
  [[nodiscard]] const LogTail* tail() const { return tail_.get(); }
  // The offset behind the newest record that this node knows of. It needs a tail, which may lag behind it.
  [[nodiscard]] std::int64_t end() const { return std::max(tail_->end(), acknowledged_end_); }
  // The task runs whenever the tail changes, for as long as it exists.
  void watch(const std::shared_ptr<Loop::Task>& task);
  void read(std::int64_t offset, std::size_t bytes_max, std::function<void(FetchedBatch)> done);
  void find(std::int64_t time, std::function<void(const TimedOffset&)> done);

  // Call it every few seconds. It frees what has not been used for a while. True: nothing is left.
  [[nodiscard]] bool sweep();

 private:
  struct Following {
    std::shared_ptr<LogTail> tail;
    Subscription subscription;
  };

  using ReadAheads =
      std::multimap<std::int64_t, std::shared_ptr<ReadAhead>>;  // by the offset that each expects

  void publish_queued();
  Async<Result<Following>> subscribe_to_tail();
  void on_followed(Result<Following> following);
  void wake_watchers();
  void unfollow();

  Loop& loop_;
  const std::shared_ptr<PartitionLog> log_;
  const std::shared_ptr<CacheBudget> budget_;
  Appender appender_;
  std::vector<Append> queued_;
  std::vector<std::function<void(const Appended&)>> queued_answers_;
  bool publishing_ = false;
  std::int64_t acknowledged_end_ = 0;
  std::shared_ptr<LogTail> tail_;
  Subscription subscription_;
  ReadAheads readers_, older_readers_;  // between two fetches; the older ones since before the last sweep
  std::vector<std::function<void(Code)>> followers_;
  std::vector<std::weak_ptr<Loop::Task>> watchers_;
  int appends_wanted_ = 0, tail_wanted_ = 0;  // for so many more sweeps
};

}  // namespace boato::gateway::kafka
