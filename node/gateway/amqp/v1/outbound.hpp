// SPDX-License-Identifier: Apache-2.0
// A link on which the client receives from one queue.
#pragma once

#include "node/gateway/amqp/feed.hpp"
#include "node/gateway/amqp/v1/endpoint.hpp"
#include "node/gateway/amqp/v1/selection.hpp"

namespace boato::gateway::amqp::v1 {

class Outbound final : public Endpoint, public std::enable_shared_from_this<Outbound> {
 public:
  // The census has counted the consumer.
  Outbound(LinkPort port, StorePtr store, const std::optional<Selector>& selector);
  ~Outbound() override;

  void on_delivery(pn_delivery_t* delivery) override;
  void on_flow() override;
  void on_second() override;

 private:
  [[nodiscard]] std::size_t room() const;
  void pump();
  void send(const DeliveryPtr& message);
  void settle(const DeliveryPtr& message, pn_delivery_t* delivery, const Done& done);
  void check_drained(int checks_left);

  const LinkPort port_;
  const StorePtr store_;
  const ConsumerPtr consumer_ = std::make_shared<Consumer>();
  Feed feed_;
  std::map<pn_delivery_t*, DeliveryPtr> unsettled_;
  std::uint64_t sent_ = 0;
  bool pump_due_ = false, draining_ = false;
  Loop::Handle surplus_timer_, drain_timer_;
};

}  // namespace boato::gateway::amqp::v1
