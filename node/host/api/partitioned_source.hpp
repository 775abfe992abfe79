// SPDX-License-Identifier: Apache-2.0
// A subscription to a name: to the plain topic, and to each partition once the name has some. It reports
// `ready` and `live` under that name when all partitions have reached them.
#pragma once

#include "node/host/api/partition_watch.hpp"
#include "node/host/delivery/item_source.hpp"

#include <atomic>
#include <mutex>

namespace boato {

class PartitionedSource final : public ItemSource,
                                public PartitionFollower,
                                public std::enable_shared_from_this<PartitionedSource> {
 public:
  using Handler = std::function<void(const Item&)>;

  PartitionedSource(std::string name, SubscribeOptions options, Handler handler);

  // Loop thread.
  ApiCall<void> start(PeerCommon& peer);
  ApiCall<void> follow(PeerCommon& peer, PartitionLayout layout, Duration within) override;

  Result<std::vector<Item>> poll(Duration within, std::size_t items_max) override;
  [[nodiscard]] int poll_fd() const override { return poll_fd_; }
  Result<void> commit(const std::optional<EventId>& upto, Duration within) override;
  Result<void> commit_in(std::string_view topic, const EventId& upto, Duration within) override;
  Result<void> seek(Start to, Duration within) override;
  void pause() override;
  void resume() override;
  void cancel() override;

 private:
  using Source = std::shared_ptr<ItemSource>;
  struct Part {
    std::string topic;
    Source source{};     // null until it is subscribed
    bool counts = true;  // false: the plain topic of a name that has turned out to be split
    bool ready = false, live = false;
  };

  ApiCall<void> subscribe_part(PeerCommon& peer, std::size_t index, Start from);
  void report_failure(PeerCommon& peer, const Error& error);
  [[nodiscard]] Start start_in(const PeerCore& core, const TopicRecord* partition, bool added) const;
  [[nodiscard]] std::vector<Source> sources(bool only_counted) const;
  // False: the application does not get this status. It may rename the status.
  bool merge(std::size_t index, Status& status);
  Result<std::vector<Item>> poll_parts(std::size_t items_max);
  void merge_polled(std::size_t index, ItemSource& source, std::vector<Item>& items);

  const SubscribeOptions options_;
  const std::shared_ptr<const Handler> handler_;        // null if it is polled
  bool knew_partitions_ = false, has_started_ = false;  // loop thread
  int poll_fd_ = -1;  // it is set before the application has the subscription
  std::atomic<bool> partitioned_{false}, paused_{false}, cancelled_{false};
  // poll() has returned nothing yet. Ready partitions are paused meanwhile, so that `ready` is the first
  // item.
  std::atomic<bool> starting_{true};
  mutable std::mutex mutex_;
  std::vector<Part> parts_;       // guarded by mutex_, as all below; only the loop thread adds one
  std::size_t turn_ = 0;          // the part that was polled last
  std::optional<Error> failure_;  // a later partition could not be subscribed
};

}  // namespace boato
