// SPDX-License-Identifier: Apache-2.0
// A member of a consumer group: a Subscription whose events are the messages of a bound queue. To commit an
// event is to acknowledge its lease. The feed extends its leases while the application makes progress.
#pragma once

#include "node/host/queues/lease_feed.hpp"
#include "node/util/file_handle.hpp"

namespace boato {

class GroupFeed final : public LeaseFeed {
 public:
  using Handler = std::function<void(const Item&)>;

  GroupFeed(std::shared_ptr<QueueHandle> queue, std::string pattern, const SubscribeOptions& options,
            Handler handler);

  Result<std::vector<Item>> poll(Duration within, std::size_t items_max) override;
  [[nodiscard]] int poll_fd() const override { return readable_.get(); }
  void share_poll_fd(int other) override;
  Result<void> commit(const std::optional<EventId>& upto, Duration within) override;

  [[nodiscard]] bool extends() const override { return false; }
  void take(std::vector<Lease>& leases) override;
  void on_news(Time now, const QueueNews& news) override;
  [[nodiscard]] Time next_deadline() override;

 private:
  using Clock = std::chrono::steady_clock;

  [[nodiscard]] std::uint64_t room() const override;
  void on_changed() override;
  void drop_handed() override;
  void hand_out(Entry entry) override;

  // These functions need the mutex.
  [[nodiscard]] bool has_items() const { return !paused_ && !entries_.empty(); }
  Event note_handed(Lease lease);
  void acknowledge(std::size_t count);
  Result<void> await_acknowledgements(Lock& lock, Duration within);

  const Handler handler_;
  const Commit commit_;
  const std::size_t handed_bytes_max_;
  FileHandle readable_;  // an eventfd, without a handler
  bool shown_ = false;   // guarded by mutex_, as all below
  std::deque<Lease> handed_;
  std::size_t handed_bytes_ = 0;
  std::uint64_t acks_sent_ = 0, acks_answered_ = 0;
  std::optional<Error> ack_error_;  // since the last commit that waited
  // How many leases it buffers. A slow member must leave the others to the rest of the group.
  std::uint64_t window_ = 1;
  Clock::time_point drained_at_ = Clock::now(), progress_at_ = Clock::now();
  Time extend_at_{};  // loop thread
};

}  // namespace boato
