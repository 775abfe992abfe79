// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/routing_metrics.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::size_t metered_topics_max = 100;  // Those that have received the most.

}  // namespace

std::string obstacle_to_routing(const TopicView& topic, const SubscriptionTable::Route& route) {
  const auto has_filter = [](const TopicSubscriber& subscriber) { return subscriber.filter() != nullptr; };
  if (std::ranges::none_of(route.subscribers, has_filter)) return {};
  if (!topic.unrouted.empty()) return topic.unrouted;
  if (!std::ranges::all_of(route.subscribers, has_filter))
    return "another subscription at this peer has no filter";
  return route.interest.obstacle();
}

void add_routing_metrics(std::span<const TopicView> topics, const SubscriptionTable& subscriptions,
                         std::vector<Metric>& out) {
  std::vector<const TopicView*> busiest;
  for (const TopicView& topic : topics)
    if (topic.subscribed || topic.bytes_received > 0) busiest.push_back(&topic);
  std::ranges::stable_sort(busiest, std::greater{}, &TopicView::bytes_received);
  busiest.resize(std::min(busiest.size(), metered_topics_max));
  for (const TopicView* topic : busiest) {
    const auto add = [&](const char* name, std::uint64_t value) {
      out.push_back({name, {{"topic", topic->name}}, static_cast<double>(value)});
    };
    const SubscriptionTable::Route* route = subscriptions.find_route(topic->tag);
    add("boato_topic_received_bytes_total", topic->bytes_received);
    add("boato_topic_delivered_bytes_total", route ? route->bytes_delivered : 0);
    add("boato_topic_other_site_bytes_total", topic->bytes_from_other_sites);
    add("boato_topic_filters_unrouted", route && !obstacle_to_routing(*topic, *route).empty() ? 1 : 0);
  }
}

}  // namespace boato
