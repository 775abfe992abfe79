// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/cluster/subscription_table.hpp"

#include <algorithm>
#include <utility>

namespace boato::sim {

bool SubscriptionTable::add(std::uint32_t peer, std::uint32_t topic, Use use) {
  std::vector<TopicUse>& entries = peers_[peer].topics;
  const auto it = std::ranges::find(entries, topic, &TopicUse::topic);
  TopicUse& entry = it != entries.end() ? *it : entries.emplace_back(TopicUse{topic});
  return !std::exchange(use == Use::subscribe ? entry.subscribe : entry.publish, true);
}

void SubscriptionTable::set_filter(std::uint32_t peer, std::uint32_t topic, const Filter& filter) {
  for (TopicUse& entry : peers_[peer].topics)
    if (entry.topic == topic) entry.filter = filter;
}

std::optional<TopicUse> SubscriptionTable::remove(std::uint32_t peer, std::uint32_t topic) {
  std::vector<TopicUse>& entries = peers_[peer].topics;
  const auto it = std::ranges::find(entries, topic, &TopicUse::topic);
  if (it == entries.end()) return std::nullopt;
  const TopicUse removed = *it;
  entries.erase(it);
  return removed;
}

const TopicUse* SubscriptionTable::find(std::uint32_t peer, std::uint32_t topic) const {
  const std::vector<TopicUse>& entries = peers_[peer].topics;
  const auto it = std::ranges::find(entries, topic, &TopicUse::topic);
  return it == entries.end() ? nullptr : &*it;
}

std::optional<Filter> SubscriptionTable::filter(std::uint32_t peer, std::uint32_t topic) const {
  const TopicUse* entry = find(peer, topic);
  return entry && entry->subscribe ? entry->filter : std::nullopt;
}

}  // namespace boato::sim
