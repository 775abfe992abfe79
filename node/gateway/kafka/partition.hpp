// SPDX-License-Identifier: Apache-2.0
// A partition that clients use at this node. Loop thread only.
#pragma once

#include "node/gateway/kafka/appender.hpp"
#include "node/gateway/kafka/log_tail.hpp"
#include "node/gateway/kafka/time_index.hpp"
#include "node/loop/loop.hpp"

namespace boato::gateway::kafka {

class Partition : public std::enable_shared_from_this<Partition> {
 public:
  Partition(Loop& loop, std::shared_ptr<PartitionLog> log, ReplicaWatch& replicas, TopicSettings& settings,
            const BatchLimits& limits, std::shared_ptr<CacheBudget> budget)
      : loop_{loop},
        log_{std::move(log)},
        budget_{std::move(budget)},
        appender_{*log_, replicas, settings, limits},
        times_{*log_, settings} {}

  // Batches are published in the order of the calls. `done` must keep the batch's memory alive.
  void append(const Append& append, std::function<void(const Appended&)> done);

  // Subscribes to the partition unless it has done so. `done` may run at once.
  void follow(std::function<void(Code)> done);
  // Null unless follow() has succeeded.
  [[nodiscard]] const LogTail* tail() const { return tail_.get(); }
  // The offset behind the newest record that this node knows of. It needs a tail, which may lag behind it.
  [[nodiscard]] std::int64_t end() const { return std::max(tail_->end(), acknowledged_end_); }
  // The first offset that the retention has left, as this node last saw it. A call may start another look.
  [[nodiscard]] std::int64_t first();
  // The task runs whenever the tail changes, for as long as it exists.
  void watch(const std::shared_ptr<Loop::Task>& task);
  // If `done` returns false, the next read at this offset gets the batch. It may run at once.
  void read(std::int64_t offset, std::size_t bytes_max, std::function<bool(FetchedBatch&)> done);
  void find(std::int64_t time, std::int64_t start, std::function<void(const TimedOffset&)> done);
  // The replicas are slow or have failed, so a request should not wait for follow() or read().
  [[nodiscard]] bool is_stalled() const;

  // Call it every few seconds. It frees what has not been used for a while. True: nothing is left.
  [[nodiscard]] bool sweep();

 private:
  struct Following {
    std::shared_ptr<LogTail> tail;
    Subscription subscription;
  };

  Async<FetchedBatch> read_batch(std::int64_t offset, std::size_t bytes_max);
  void begin_wait();
  void end_wait(bool failed);
  void publish_queued();
  Async<Result<Following>> subscribe_to_tail();
  void on_followed(Result<Following> following);
  void wake_watchers();
  void unfollow();

  Loop& loop_;
  const std::shared_ptr<PartitionLog> log_;
  const std::shared_ptr<CacheBudget> budget_;
  Appender appender_;
  TimeIndex times_;
  std::vector<Append> queued_;
  std::vector<std::function<void(const Appended&)>> queued_answers_;
  bool publishing_ = false;
  std::int64_t acknowledged_end_ = 0, first_ = 0;
  int first_holds_ = 0;  // for so many more sweeps
  std::shared_ptr<LogTail> tail_;
  Subscription subscription_;
  std::vector<std::function<void(Code)>> followers_;
  std::vector<std::weak_ptr<Loop::Task>> watchers_;
  std::optional<std::pair<std::int64_t, FetchedBatch>> unclaimed_;  // with its offset
  std::size_t waits_ = 0;                                           // for the replicas
  std::chrono::steady_clock::time_point stalled_at_;
  bool failed_ = false;                                          // the last wait
  int appends_wanted_ = 0, tail_wanted_ = 0, index_wanted_ = 0;  // for so many more sweeps
};

}  // namespace boato::gateway::kafka
