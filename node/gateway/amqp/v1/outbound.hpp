// SPDX-License-Identifier: Apache-2.0
// A link on which the client receives from one queue.
#pragma once

#include "node/gateway/amqp/feed.hpp"
#include "node/gateway/amqp/v1/endpoint.hpp"
#include "node/gateway/amqp/v1/source_options.hpp"

namespace boato::gateway::amqp::v1 {

class Outbound final : public Endpoint, public std::enable_shared_from_this<Outbound> {
 public:
  // The census has counted the consumer.
  Outbound(LinkPort port, StorePtr store, const SourceOptions& options);
  ~Outbound() override;

  void on_delivery(pn_delivery_t* delivery, std::string_view payload) override;
  void on_flow() override;

 private:
  struct Transfer {
    pn_delivery_t* delivery = nullptr;
    DeliveryPtr message;
    std::string encoded;
    std::size_t sent = 0;
  };

  [[nodiscard]] std::size_t room() const;
  void pump();
  void begin_transfer(const DeliveryPtr& message);
  // False: the rest must wait for the window of the session.
  bool continue_transfer();
  void end_transfer();
  void settle(const DeliveryPtr& message, pn_delivery_t* delivery, const Done& done);
  void check_drained(int checks_left);

  const LinkPort port_;
  const StorePtr store_;
  const ConsumerPtr consumer_ = std::make_shared<Consumer>();
  Feed feed_;
  std::optional<Transfer> transfer_;
  std::map<pn_delivery_t*, DeliveryPtr> unsettled_;
  std::uint64_t sent_ = 0;
  bool pump_due_ = false, draining_ = false;
  Loop::Handle surplus_timer_, drain_timer_;
};

}  // namespace boato::gateway::amqp::v1
