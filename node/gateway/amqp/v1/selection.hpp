// SPDX-License-Identifier: Apache-2.0
// A tap that passes on only the messages that satisfy a predicate. A queue knows no predicates of consumers,
// so the tap holds the other messages until it has seen all that wait. It then gives them back, and rests.
#pragma once

#include "node/gateway/amqp/store.hpp"
#include "node/loop/loop.hpp"
#include "overlay/interest/predicate.hpp"

namespace boato::gateway::amqp::v1 {

struct Selector {
  std::shared_ptr<const Predicate> predicate;
  std::string text;
  std::function<void()> on_incomplete_search;
  bool discards = false;  // the queue has no other consumers, so the other messages are acknowledged
};

// The predicate sees the message as a native subscriber of the queue would. It also sees the header fields
// of JMS, and the headers that fit into no attribute.
[[nodiscard]] bool satisfies(const Delivery& delivery, const Selector& selector);

class Selection final : public Tap, public std::enable_shared_from_this<Selection> {
 public:
  Selection(Loop& loop, StorePtr store, Selector selector, TapOptions options);

  void set_limits(const TapLimits& limits) override;
  void set_paused(bool paused) override { tap_->set_paused(paused); }

 private:
  void on_delivery(const DeliveryPtr& delivery);
  void update();
  void check_later();
  void rest();

  Loop& loop_;
  const StorePtr store_;
  const Selector selector_;
  TapOptions options_;
  std::vector<DeliveryPtr> held_;
  std::size_t held_bytes_ = 0;
  std::uint64_t skipped_ = 0;
  int idle_checks_ = 0;
  bool resting_ = false;
  Loop::Handle timer_;
  std::shared_ptr<Tap> tap_;
};

}  // namespace boato::gateway::amqp::v1
