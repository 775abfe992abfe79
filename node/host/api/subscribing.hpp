// SPDX-License-Identifier: Apache-2.0
// Creates a subscription from checked arguments, and connects it to the loop thread.
#pragma once

#include "node/host/delivery/event_filter.hpp"
#include "node/host/topics/peer_common.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string_view>

namespace boato {

// Without a handler, the subscription is polled. `companion` is cancelled together with it.
[[nodiscard]] Result<Subscription> start_subscription(const std::shared_ptr<PeerCommon>& common,
                                                      std::string_view pattern, SubscribeOptions options,
                                                      std::function<void(const Item&)> handler = {},
                                                      std::optional<EventFilter> filter = {},
                                                      std::shared_ptr<Subscription> companion = {});

}  // namespace boato
