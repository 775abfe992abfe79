// SPDX-License-Identifier: Apache-2.0
// A taker behind a Subscription. It buffers leases and notices, and hands them to the application one at a
// time: on the delivery thread if there is a handler.
#pragma once

#include "node/engine/base/change_signal.hpp"
#include "node/engine/base/thread_claim.hpp"
#include "node/engine/delivery/item_source.hpp"
#include "node/engine/queues/queue_handle.hpp"

#include <deque>

namespace boato {

class LeaseFeed : public ItemSource, public Taker, public std::enable_shared_from_this<LeaseFeed> {
 public:
  [[nodiscard]] bool is_paused() const override;
  void pause() override;
  void resume() override;
  void cancel() override;
  void tell(Item item);

  [[nodiscard]] std::optional<std::uint64_t> demand() final;
  void take(std::vector<Lease>& leases) override;
  [[nodiscard]] std::uint64_t unhandled() final;
  void on_news(Time now, const QueueNews& news) override;
  void on_closed(const Error& why) override;

 protected:
  using Entry = std::variant<Lease, Item>;
  using Lock = std::unique_lock<std::mutex>;

  // `topic` is the name in the notices.
  LeaseFeed(std::shared_ptr<QueueHandle> queue, std::string topic, bool has_handler)
      : queue_{std::move(queue)}, topic_{std::move(topic)}, has_handler_{has_handler} {}

  // These functions are called with the mutex held.
  [[nodiscard]] virtual std::uint64_t room() const = 0;
  virtual void on_changed() {}  // an entry or a flag below
  // Gives back the leases that the application has and has not settled.
  virtual void drop_handed() {}
  // The entry to hand out next, or end(). Notices overtake the leases that are held up.
  [[nodiscard]] std::deque<Entry>::iterator next_entry();
  // It may release the lock.
  void publish_change(Lock& lock);
  // Delivery thread, without the mutex.
  virtual void hand_out(Entry entry) = 0;

  const std::shared_ptr<QueueHandle> queue_;
  // Counts the leases of this feed until they are settled.
  const std::shared_ptr<std::atomic<std::uint64_t>> open_leases_ =
      std::make_shared<std::atomic<std::uint64_t>>(0);
  mutable std::mutex mutex_;
  std::deque<Entry> entries_;  // guarded by mutex_, as all below
  std::uint64_t taken_ = 0;    // leases, except those that went back unseen
  bool paused_ = false, cancelled_ = false;
  bool held_up_ = false;  // An event was taken out of `entries_`, and waits for its commit.
  std::optional<Error> closed_;

 private:
  void tell(Status::Kind kind, std::string detail = {});
  [[nodiscard]] bool owes_event() const;
  void release_buffered();
  void run_handler();

  const std::string topic_;
  const bool has_handler_;
  bool scheduled_ = false, is_handling_lease_ = false;
  bool is_ending_ = false;  // cancel() has begun, and it takes no further lease.
  ChangeSignal changes_;
  ThreadClaim running_;
  QueueNews told_;  // loop thread
};

// Queue::notify.
class NotifyFeed final : public LeaseFeed {
 public:
  NotifyFeed(const std::shared_ptr<QueueHandle>& queue, std::function<void(Lease)> handler,
             NotifyOptions options)
      : LeaseFeed{queue, *queue->name(), true},
        handler_{std::move(handler)},
        on_status_{std::move(options.on_status)},
        extends_{options.extend},
        at_once_{options.at_once},
        count_{options.count == 0 ? UINT64_MAX : options.count} {}

  [[nodiscard]] bool extends() const override { return extends_; }
  void set_limits(std::uint32_t at_once, std::optional<std::uint64_t> count);

 private:
  [[nodiscard]] std::uint64_t room() const override;
  void hand_out(Entry entry) override;

  const std::function<void(Lease)> handler_;
  const std::function<void(const Status&)> on_status_;
  const bool extends_;
  std::uint64_t at_once_, count_;  // guarded by mutex_
};

}  // namespace boato
