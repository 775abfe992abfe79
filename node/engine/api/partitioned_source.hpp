// SPDX-License-Identifier: Apache-2.0
// A subscription to a name: to the plain topic, and to each partition once the name has some. It reports
// `ready` and `live` under that name when all partitions have reached them.
#pragma once

#include "node/engine/api/partition_watch.hpp"
#include "node/engine/delivery/item_source.hpp"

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
  ApiCall<void> start(PeerCommon& common);
  ApiCall<void> follow(PeerCommon& common, PartitionLayout layout, Duration within) override;

  Result<std::vector<Item>> take_items(std::size_t items_max) override;
  ApiCall<void> commit_ahead() override;
  [[nodiscard]] std::shared_ptr<ReadyFlag> flag() const override { return flag_; }
  void set_unread_test(const UnreadTest& test) override;
  Result<void> commit(const std::optional<EventId>& upto) override;
  ApiCall<void> store_commit(Duration within) override;
  [[nodiscard]] std::shared_ptr<ItemSource> partition(std::string_view topic) const override;
  ApiCall<void> seek(Start to, Duration within, std::thread::id caller) override;
  [[nodiscard]] bool is_paused() const override { return paused_; }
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

  ApiCall<void> subscribe_part(PeerCommon& common, std::size_t index, Start from);
  void report_failure(PeerCommon& common, const Error& error);
  [[nodiscard]] Start start_in(Engine& engine, const TopicRecord* partition, bool added) const;
  [[nodiscard]] std::vector<Source> sources(bool only_counted) const;
  // False: the application does not get this status. It may rename the status.
  bool merge(std::size_t index, Status& status);
  void merge_polled(std::size_t index, ItemSource& source, std::vector<Item>& items);

  const SubscribeOptions options_;
  const std::shared_ptr<const Handler> handler_;        // null if it is polled
  bool knew_partitions_ = false, has_started_ = false;  // loop thread
  Time called_at_{};
  std::shared_ptr<ReadyFlag> flag_;  // it is set before the application has the subscription
  std::atomic<bool> partitioned_{false}, paused_{false}, cancelled_{false};
  // poll() has returned nothing yet. Ready partitions are paused meanwhile, so that `ready` is the first
  // item.
  std::atomic<bool> starting_{true};
  mutable std::mutex mutex_;
  std::vector<Part> parts_;  // guarded by mutex_, as all below; only the loop thread adds one
  std::size_t turn_ = 0;     // the part that was polled last
  bool holds_back_ = false;  // That part waits for a commit, and keeps its turn.
  UnreadTest is_unread_;
  std::optional<Error> failure_;  // a later partition could not be subscribed
};

}  // namespace boato
