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

// A small window is a standing credit. A large one is requested in batches that fit the buffer, because
// pausing a tap gives messages back, which changes their order.
class Feed {
 public:
  struct Budget {
    std::size_t buffered = 0;  // bytes that a batch aims at
    std::size_t pause_at = 0;  // bytes, if messages are far larger than those before
  };

  // `on_ready` says that next() may have a message. `on_deleted` may destroy the feed.
  Feed(StorePtr store, Budget budget, std::function<void()> on_ready, std::function<void()> on_deleted)
      : store_{std::move(store)},
        budget_{budget},
        on_ready_{std::move(on_ready)},
        on_deleted_{std::move(on_deleted)} {}

  void add(const ConsumerPtr& consumer);
  void remove(const ConsumerPtr& consumer);
  // The consumer has settled a message.
  void on_settled(const ConsumerPtr& consumer);
  // Asks the queue for as many messages as the consumers and their channel's prefetch limit (0: none) allow.
  void refill(std::uint32_t channel_prefetch);
  // The next message and its consumer, or two nulls. `may_await_ack` is false at the channel's limit.
  [[nodiscard]] std::pair<DeliveryPtr, ConsumerPtr> next(bool may_await_ack);
  // Gives back the buffered messages.
  void close(const Done& done);
  [[nodiscard]] bool empty() const { return consumers_ == 0; }

 private:
  void line_up(const ConsumerPtr& consumer);
  void request_batch(std::uint32_t window);
  void open_tap(std::uint32_t window, std::uint32_t count);
  void on_delivery(DeliveryPtr delivery);

  const StorePtr store_;
  const Budget budget_;
  const std::function<void()> on_ready_, on_deleted_;
  std::deque<ConsumerPtr> line_;  // those with credit
  std::deque<DeliveryPtr> buffer_;
  std::size_t buffered_ = 0, unacked_ = 0, consumers_ = 0, without_ack_ = 0;
  std::size_t largest_message_ = 0;  // of the last batch; 0: there was none
  std::uint64_t credit_ = 0;         // of all consumers
  std::uint32_t largest_prefetch_ = 0;
  std::uint32_t standing_ = 0, awaited_ = 0;  // the tap's window, or the rest of its batch
  bool paused_ = false;
  std::shared_ptr<Tap> tap_;
};

}  // namespace boato::gateway::amqp
