// SPDX-License-Identifier: Apache-2.0
// One Fetch request. It reads its partitions in turn, and waits for more until it has enough or its time is
// over. It passes over a stalled partition.
#pragma once

#include "node/gateway/kafka/call.hpp"
#include "node/gateway/kafka/partition.hpp"

namespace boato::gateway::kafka {

class Fetch : public std::enable_shared_from_this<Fetch> {
 public:
  // `on_answered` gets the number of records that were sent. Destroying the fetch abandons it.
  Fetch(CallPtr call, const FetchRequest& request, std::size_t bytes_max,
        std::function<void(std::size_t)> on_answered);

  // Call it for each partition of the request, in order, and then start().
  void add(const Result<std::shared_ptr<Partition>, Code>& partition, std::int64_t start = -1);
  // The same for a partition whose records are at hand.
  void add(FetchedBatch batch, std::int64_t end);
  void start(Loop& loop);

 private:
  struct Source {
    std::shared_ptr<Partition> partition;
    Code code = Code::none;
    std::int64_t offset = 0;  // the next one to read
    std::size_t bytes_max = 0;
    std::int64_t start = -1;  // by DeleteRecords
    std::string batches{};
    bool full = false;
    bool waiting = false;   // for its partition
    std::int64_t end = -1;  // if it has no partition
  };

  void wake();
  void advance();
  void read(std::size_t index);
  void on_ready(Source& source);
  [[nodiscard]] std::size_t room(const Source& source) const;
  void take(Source& source, FetchedBatch batch);
  void answer();

  const CallPtr call_;
  const FetchRequest& request_;
  const std::size_t bytes_max_;
  const std::function<void(std::size_t)> on_answered_;
  std::vector<Source> sources_;
  Loop* loop_ = nullptr;
  std::size_t next_ = 0;  // the source whose turn it is
  std::size_t bytes_ = 0, records_ = 0;
  bool advancing_ = true, woken_ = false;
  bool urgent_ = false;  // waiting would not improve the answer
  Loop::Handle timer_, patience_;
  std::shared_ptr<Loop::Task> watcher_;
};

}  // namespace boato::gateway::kafka
