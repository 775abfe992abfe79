// SPDX-License-Identifier: Apache-2.0
// The calls that create subscriptions and delete their cursors. Peer documents their errors.
#pragma once

#include "node/engine/api/calls.hpp"
#include "node/engine/delivery/event_filter.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace boato {

// Lets the application poll the source. Errors: too_large.
[[nodiscard]] Result<void> give_flag(PeerCommon& peer, ItemSource& source);

// Creates a subscription from checked arguments. Without a handler, it is polled. `companion` is cancelled
// together with it. Loop thread only.
[[nodiscard]] Result<Subscription> start_subscription(PeerCommon& peer, std::string_view pattern,
                                                      SubscribeOptions options,
                                                      std::function<void(const Item&)> handler = {},
                                                      std::optional<EventFilter> filter = {},
                                                      std::shared_ptr<Subscription> companion = {},
                                                      Time called_at = never);

// `called_at` is for a part of an earlier subscription.
ApiCall<Subscription> subscribe_call(PeerCommon& peer, std::string pattern, SubscribeOptions options,
                                     std::function<void(const Item&)> handler, Time called_at = never);
ApiCall<void> forget_call(PeerCommon& peer, std::string topic, std::string durable, Duration within);

}  // namespace boato
