// SPDX-License-Identifier: Apache-2.0
// The topics of a world's workload, by index.
#pragma once

#include <boato/types.hpp>

#include "overlay/base/strong.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace boato::sim {

struct SimTopic {
  std::uint32_t index = 0;
  std::string name;
  std::optional<Contract> declared;  // Peers open the topic with it. An implicit topic has none.
  Contract contract;                 // It is the default contract if none is declared.
  // Publishers also subscribe in this weaker order, so their events depend on what they see early.
  std::optional<Order> preview_order{};
  bool created = false;  // The members below are valid once a peer has opened the topic.
  TopicTag tag{};        // The topics of a domain share one tag.
  std::uint32_t ghost_index = 0;
};

class TopicCatalog {
 public:
  std::uint32_t add(std::string name, const std::optional<Contract>& contract,
                    std::optional<Order> preview_order = {}) {
    topics_.push_back({size(), std::move(name), contract, contract.value_or(Contract{}), preview_order});
    return topics_.back().index;
  }
  void set_created(std::uint32_t topic, TopicTag tag, std::uint32_t ghost_index) {
    topics_[topic].created = true;
    topics_[topic].tag = tag;
    topics_[topic].ghost_index = ghost_index;
  }

  [[nodiscard]] std::uint32_t size() const { return static_cast<std::uint32_t>(topics_.size()); }
  [[nodiscard]] const SimTopic& operator[](std::uint32_t topic) const { return topics_[topic]; }
  [[nodiscard]] auto begin() const { return topics_.begin(); }
  [[nodiscard]] auto end() const { return topics_.end(); }
  // The first created topic with this tag, or null.
  [[nodiscard]] const SimTopic* find(TopicTag tag) const {
    const auto it = std::ranges::find_if(
        topics_, [&](const SimTopic& topic) { return topic.created && topic.tag == tag; });
    return it == topics_.end() ? nullptr : &*it;
  }

 private:
  std::vector<SimTopic> topics_;
};

}  // namespace boato::sim
