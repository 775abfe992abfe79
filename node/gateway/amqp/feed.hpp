// SPDX-License-Identifier: Apache-2.0
// The consumers of one channel and one queue. They share one tap, and take its messages in turn.
#pragma once

#include "node/gateway/amqp/store.hpp"

#include <deque>

namespace boato::gateway::amqp {

struct Consumer {
  std::string tag;
  StorePtr store;
  bool no_ack = false;
  std::uint32_t prefetch = 0;  // 0: no limit
  std::uint32_t unacked = 0;
  bool in_line = false, cancelled = false;

  [[nodiscard]] bool has_credit() const { return !cancelled && (prefetch == 0 || unacked < prefetch); }
};
using ConsumerPtr = std::shared_ptr<Consumer>;

class Feed {
 public:
  // `on_ready` says that next() may have a message. `on_deleted` may destroy the feed.
  Feed(StorePtr store, std::size_t buffered_max, std::function<void()> on_ready,
       std::function<void()> on_deleted)
      : store_{std::move(store)},
        buffered_max_{buffered_max},
        on_ready_{std::move(on_ready)},
        on_deleted_{std::move(on_deleted)} {}

  void add(const ConsumerPtr& consumer);
  void remove(const ConsumerPtr& consumer);
  // The consumer may have credit again.
  void line_up(const ConsumerPtr& consumer);
  // Sizes the tap for the consumers, and for the prefetch limit of their channel (0: none).
  void adjust(std::uint32_t channel_prefetch);
  // The next message and its consumer, or two nulls. `may_await_ack` is false at the channel's limit.
  [[nodiscard]] std::pair<DeliveryPtr, ConsumerPtr> next(bool may_await_ack);
  // Pauses the tap if too much is left in the buffer, and resumes it when that is empty.
  void throttle();
  // Gives back the buffered messages.
  void close(const Done& done);
  [[nodiscard]] bool empty() const { return consumers_ == 0; }

 private:
  void on_delivery(DeliveryPtr delivery);
  void set_paused(bool paused);

  const StorePtr store_;
  const std::size_t buffered_max_;
  const std::function<void()> on_ready_, on_deleted_;
  std::deque<ConsumerPtr> line_;  // those with credit
  std::deque<DeliveryPtr> buffer_;
  std::size_t buffered_ = 0, consumers_ = 0, without_ack_ = 0;
  std::uint64_t credit_ = 0;  // of all consumers
  std::uint32_t largest_prefetch_ = 0, window_ = 0;
  bool paused_ = false;
  std::shared_ptr<Tap> tap_;
};

}  // namespace boato::gateway::amqp
