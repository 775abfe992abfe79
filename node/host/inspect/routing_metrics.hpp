// SPDX-License-Identifier: Apache-2.0
// Reports how much traffic content routing and sites save in each topic.
#pragma once

#include "node/engine/topics/subscription_table.hpp"
#include "overlay/core/inspect/topic_view.hpp"

#include <span>
#include <string>
#include <vector>

namespace boato {

// Why the peer gets all events of the topic although a subscription has a filter. Empty: it does not.
[[nodiscard]] std::string obstacle_to_routing(const TopicView& topic, const SubscriptionTable::Route& route);

void add_routing_metrics(std::span<const TopicView> topics, const SubscriptionTable& subscriptions,
                         std::vector<Metric>& out);

}  // namespace boato
