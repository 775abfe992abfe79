// SPDX-License-Identifier: Apache-2.0
// Durable and shared subscriptions. Each is a replicated queue with one binding, which also has the selector.
#pragma once

#include "node/gateway/amqp/v1/endpoint.hpp"

namespace boato::gateway::amqp::v1 {

struct NamedSubscription {
  std::string queue;  // scoped
  bool is_durable = false, is_shared = false;
};

// The subscription that a receiving link names, by the conventions of Qpid JMS. A link without a source asks
// for an existing durable one. Empty: the subscription ends with the link.
[[nodiscard]] std::optional<NamedSubscription> subscription_of(pn_link_t* link, const VirtualHost& host);
// Null if the subscription does not exist.
[[nodiscard]] const Binding* binding_of(const Layout& layout, const NamedSubscription& subscription);
void set_selector(Binding& binding, const std::string& text);
[[nodiscard]] std::string selector_of(const Binding& binding);

}  // namespace boato::gateway::amqp::v1
