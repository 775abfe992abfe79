// SPDX-License-Identifier: Apache-2.0
// The topics and patterns that the application of each peer uses. The entries outlive a process, and the
// next process opens them again.
#pragma once

#include "overlay/peer_core.hpp"
#include "tools/sim/oracles/ghost.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace boato::sim {

struct TopicUse {
  std::uint32_t topic = 0;
  bool subscribe = false, publish = false;
  std::optional<Filter> filter{};
};

class SubscriptionTable {
 public:
  void add_peer() { peers_.emplace_back(); }

  // Returns false if the peer already uses the topic in this way.
  bool add(std::uint32_t peer, std::uint32_t topic, Use use);
  void add_pattern(std::uint32_t peer, const std::string& pattern) {
    peers_[peer].patterns.push_back(pattern);
  }
  // It does nothing if the peer does not use the topic.
  void set_filter(std::uint32_t peer, std::uint32_t topic, const Filter& filter);
  // Returns the removed entry.
  std::optional<TopicUse> remove(std::uint32_t peer, std::uint32_t topic);

  [[nodiscard]] std::span<const TopicUse> topics(std::uint32_t peer) const { return peers_[peer].topics; }
  [[nodiscard]] std::span<const std::string> patterns(std::uint32_t peer) const {
    return peers_[peer].patterns;
  }
  // These functions ignore patterns.
  [[nodiscard]] const TopicUse* find(std::uint32_t peer, std::uint32_t topic) const;
  [[nodiscard]] bool uses(std::uint32_t peer, std::uint32_t topic) const {
    return find(peer, topic) != nullptr;
  }
  // Empty unless the peer subscribes with a filter.
  [[nodiscard]] std::optional<Filter> filter(std::uint32_t peer, std::uint32_t topic) const;

 private:
  struct Entry {
    std::vector<TopicUse> topics;
    std::vector<std::string> patterns;
  };

  std::vector<Entry> peers_;
};

}  // namespace boato::sim
