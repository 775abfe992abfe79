// SPDX-License-Identifier: Apache-2.0
// One Fetch request. It reads its partitions in turn, and waits for more until it has enough or its time is
// over.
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
  void add(const Result<std::shared_ptr<Partition>, Code>& partition);
  void start(Loop& loop);

 private:
  struct Source {
    std::shared_ptr<Partition> partition;
    Code code = Code::none;
    std::int64_t offset = 0;  // the next one to read
    std::size_t bytes_max = 0;
    std::string batches{};
    bool full = false;
  };

  void on_followed();
  void wake();
  void read_from(std::size_t index);
  [[nodiscard]] std::size_t room(const Source& source) const;
  void take(Source& source, FetchedBatch batch);
  void answer();

  const CallPtr call_;
  const FetchRequest& request_;
  const std::size_t bytes_max_;
  const std::function<void(std::size_t)> on_answered_;
  std::vector<Source> sources_;
  std::size_t unfollowed_ = 1, bytes_ = 0, records_ = 0;
  bool reading_ = true, woken_ = false;
  bool urgent_ = false;  // waiting would not improve the answer
  Loop::Handle timer_;
  std::shared_ptr<Loop::Task> watcher_;
};

}  // namespace boato::gateway::kafka
