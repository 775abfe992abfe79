// SPDX-License-Identifier: Apache-2.0
// A member of a consumer group: a Subscription whose events are the messages of a bound queue. To commit an
// event is to acknowledge its lease. The feed extends its leases while the application makes progress.
#pragma once

#include "node/engine/base/pending_calls.hpp"
#include "node/engine/queues/lease_feed.hpp"

namespace boato {

class GroupFeed final : public LeaseFeed {
 public:
  using Handler = std::function<void(const Item&)>;

  GroupFeed(PendingCalls& calls, std::shared_ptr<QueueHandle> queue, std::string pattern,
            const SubscribeOptions& options, Handler handler);

  Result<std::vector<Item>> take_items(std::size_t items_max) override;
  ApiCall<void> commit_ahead() override { return store_commit(Lease::default_within); }
  [[nodiscard]] std::shared_ptr<ReadyFlag> flag() const override;
  void set_flag(const std::shared_ptr<ReadyFlag>& flag) override;
  Result<void> commit(const std::optional<EventId>& upto) override;
  ApiCall<void> store_commit(Duration within) override;

  [[nodiscard]] bool extends() const override { return false; }
  void take(std::vector<Lease>& leases) override;
  void on_news(Time now, const QueueNews& news) override;
  [[nodiscard]] Time next_deadline() override;

 private:
  [[nodiscard]] Time now() const { return queue_->peer().clock->now(); }
  [[nodiscard]] std::uint64_t room() const override;
  void on_changed() override;
  void drop_handed() override;
  void hand_out(Entry entry) override;
  void on_acknowledged(const Result<void>& result);

  // These functions need the mutex.
  [[nodiscard]] bool has_items() { return next_entry() != entries_.end(); }
  Event note_handed(Lease lease);
  void acknowledge(std::size_t count);
  void hold_back(std::vector<Item> events);

  PendingCalls& calls_;  // Only calls use it, and they end before it does.
  const Handler handler_;
  const Commit commit_;
  const std::size_t handed_bytes_max_;
  std::shared_ptr<ReadyFlag> flag_;  // guarded by mutex_, as all below
  bool shown_ = false;
  std::vector<Item> ahead_;  // Commit::before: the events whose acknowledgements are not answered yet
  std::deque<Lease> handed_;
  std::size_t handed_bytes_ = 0;
  std::uint64_t acks_sent_ = 0, acks_answered_ = 0;
  std::optional<Error> ack_error_;  // since the last commit that waited
  // How many leases it buffers. A slow member must leave the others to the rest of the group.
  std::uint64_t window_ = 1;
  Time drained_at_ = now(), progress_at_ = drained_at_;
  Time extend_at_{};  // loop thread
};

}  // namespace boato
