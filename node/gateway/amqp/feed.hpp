// SPDX-License-Identifier: Apache-2.0
// The consumers of one channel and one queue. They share one tap, and take its messages by priority
// and in turn.
#pragma once

#include "node/gateway/amqp/memory.hpp"
#include "node/gateway/amqp/ranking.hpp"
#include "node/gateway/amqp/store.hpp"

#include <deque>
#include <list>

namespace boato::gateway::amqp {

class Feed;

struct Consumer {
  std::string tag;
  StorePtr store;
  bool no_ack = false;
  std::uint32_t prefetch = 0;  // 0: no limit
  Ranking::Priority priority = 0;
  std::weak_ptr<Feed> feed{};
  std::uint32_t unacked = 0;
  bool in_line = false, cancelled = false;

  [[nodiscard]] bool has_credit() const { return !cancelled && (prefetch == 0 || unacked < prefetch); }
};
using ConsumerPtr = std::shared_ptr<Consumer>;

// A small window is a standing credit. A large one is requested in batches that fit the buffer, because
// pausing a tap gives messages back, which the queue must send again.
class Feed {
 public:
  using Opener = std::function<std::shared_ptr<Tap>(const TapOptions&)>;
  struct Options {
    std::size_t buffered = 0;  // bytes that a batch aims at
    std::size_t pause_at = 0;  // bytes, if messages are far larger than those before
    bool single_consumer = false;
    bool drops_waiting = false;  // the queue drops what a small first batch would leave
    std::shared_ptr<Ranking> ranking = std::make_shared<Ranking>();
    MemoryAccount* memory = nullptr;  // it counts the buffer until close()
  };
  static constexpr std::size_t unlimited = UINT32_MAX, standing_window_max = 64;
  // A surplus goes back to the queue when its channel has taken nothing for so long.
  static constexpr auto surplus_kept_for = std::chrono::milliseconds{200};

  // `on_ready` says that next() may have a message. `on_deleted` may destroy the feed.
  Feed(Opener open, Options options, std::function<void()> on_ready, std::function<void()> on_deleted)
      : open_{std::move(open)},
        options_{std::move(options)},
        on_ready_{std::move(on_ready)},
        on_deleted_{std::move(on_deleted)} {}
  ~Feed() { options_.ranking->leave(this); }
  Feed(const Feed&) = delete;
  Feed& operator=(const Feed&) = delete;

  void add(const ConsumerPtr& consumer);
  void remove(const ConsumerPtr& consumer);
  // The consumer has settled a message. It may have been removed before.
  void on_settled(const ConsumerPtr& consumer);
  // Asks the queue for as many messages as the consumers can take. Their channel has room for so many more
  // unacknowledged ones.
  void refill(std::size_t room);
  // The next message and its consumer, or two nulls.
  [[nodiscard]] std::pair<DeliveryPtr, ConsumerPtr> next(std::size_t room);
  // More messages are buffered than the consumers can take.
  [[nodiscard]] bool has_surplus(std::size_t room) const { return buffer_.size() > wanted(room); }
  void give_back_surplus(std::size_t room, const Done& done);
  // Gives back the buffered messages.
  void close(const Done& done);
  [[nodiscard]] bool empty() const { return tiers_.empty(); }
  [[nodiscard]] bool has_buffered() const { return !buffer_.empty(); }

 private:
  // The consumers with one priority.
  struct Tier {
    std::list<ConsumerPtr> line;  // those with credit
    std::size_t consumers = 0;
    std::int64_t credit = 0;
  };

  // Reports to the ranking, and returns how many messages the consumers may ask for.
  [[nodiscard]] std::size_t rank(std::size_t room);
  void add_credit(const Consumer& consumer, std::int64_t change);
  [[nodiscard]] std::size_t wanted(std::size_t room) const;
  [[nodiscard]] std::uint64_t batch_end() const;
  void set_buffered(std::size_t size);
  void line_up(const ConsumerPtr& consumer);
  void on_delivery(DeliveryPtr delivery);

  const Opener open_;
  const Options options_;
  const std::function<void()> on_ready_, on_deleted_;
  std::map<Ranking::Priority, Tier> tiers_;
  std::set<Ranking::Priority> with_credit_;
  std::deque<ConsumerPtr> standby_;  // behind a single active consumer
  std::deque<DeliveryPtr> buffer_;
  std::size_t buffered_ = 0, without_ack_ = 0;
  std::size_t unsettled_ = 0;  // also of removed consumers
  std::int64_t credit_ = 0;    // that the consumers have left
  std::uint64_t received_ = 0;
  std::size_t largest_ = 0, largest_before_ = 0;  // of recent messages; 0: there was none
  bool paused_ = false;
  TapLimits limits_;
  std::shared_ptr<Tap> tap_;
};

}  // namespace boato::gateway::amqp
