// SPDX-License-Identifier: Apache-2.0
// A link on which the client sends. A message is settled when its queues have it.
#pragma once

#include "node/gateway/amqp/v1/address.hpp"
#include "node/gateway/amqp/v1/endpoint.hpp"

namespace boato::gateway::amqp::v1 {

class Inbound final : public Endpoint, public std::enable_shared_from_this<Inbound> {
 public:
  // Without an address, each message names its own.
  Inbound(LinkPort port, std::optional<Address> address);
  ~Inbound() override;

  void on_delivery(pn_delivery_t* delivery, std::string_view payload) override;

  // The largest encoded message.
  [[nodiscard]] static std::size_t size_max(Broker& broker) {
    return broker.body_max() + (std::size_t{64} << 10);
  }

 private:
  struct Addressed {
    Posting posting;
    bool is_for_topic = false;
  };

  [[nodiscard]] Outcome<Addressed> posting_of(std::string_view encoded) const;
  void post(pn_delivery_t* delivery, std::string_view encoded);
  void settle(pn_delivery_t* delivery, std::uint64_t outcome);
  void reject(pn_delivery_t* delivery, const Refusal& why, std::string_view drop);
  [[nodiscard]] std::string take_input();

  const LinkPort port_;
  const std::optional<Address> address_;
  const std::shared_ptr<Poster> poster_;
  std::string input_;  // of the current delivery
  int unsettled_ = 0;
  Caller::Hold hold_;
};

}  // namespace boato::gateway::amqp::v1
