// SPDX-License-Identifier: Apache-2.0
// The live Kafka gateways, and which of them leads a partition or coordinates a group.
#pragma once

#include <boato/topic.hpp>

#include "node/gateway/kafka/responses.hpp"

namespace boato::gateway::kafka {

[[nodiscard]] std::int32_t broker_id(const PeerId& peer);

class Brokers {
 public:
  // `tls` selects the listeners. `own_address` stands in until the roster has this peer's attributes.
  Brokers(const std::vector<Member>& gateways, const PeerId& self, bool tls, std::string_view own_address);

  // Those that the client can connect to.
  [[nodiscard]] std::vector<Broker> listed() const;
  [[nodiscard]] std::int32_t own_id() const { return brokers_.front().id; }
  // One of listed(), and if possible one of the preferred brokers.
  [[nodiscard]] std::int32_t leader(std::string_view topic, std::int32_t index,
                                    std::span<const std::int32_t> preferred) const;
  // It does not depend on the kind of listener.
  [[nodiscard]] const Broker& coordinator(std::string_view group) const;

 private:
  std::vector<Broker> brokers_;  // this one comes first
};

}  // namespace boato::gateway::kafka
