// SPDX-License-Identifier: Apache-2.0
// The names of peers that this peer has met. The register lists only nodes, and a program that is gone
// cannot be asked. Loop thread only.
#pragma once

#include "overlay/fleet/node_register.hpp"

#include <functional>
#include <map>
#include <string>
#include <utility>

namespace boato {

class NameCache {
 public:
  using DeviceNames = std::function<std::string(const PeerId&)>;

  explicit NameCache(const NodeRegister& nodes, DeviceNames devices = {})
      : nodes_{nodes}, devices_{std::move(devices)} {}

  void add(const PeerId& peer, const std::string& name) {
    if (name.empty() || nodes_.find(peer)) return;
    if (recent_.size() >= generation_max && !recent_.contains(peer)) older_ = std::exchange(recent_, {});
    recent_[peer] = name;
  }

  // Empty if the name is not known.
  [[nodiscard]] std::string find(const PeerId& peer) const {
    if (const NodeEntry* node = nodes_.find(peer)) return node->name;
    const auto& names = recent_.contains(peer) ? recent_ : older_;
    const auto known = names.find(peer);
    if (known != names.end()) return known->second;
    return devices_ ? devices_(peer) : std::string{};
  }

  // The start of the id stands for an unknown name.
  [[nodiscard]] std::string label(const PeerId& peer) const {
    const std::string name = find(peer);
    return name.empty() ? nodes_.name_of(peer) : name;
  }

 private:
  static constexpr std::size_t generation_max = 16'384;  // above the default of limits.leaves_max

  const NodeRegister& nodes_;
  const DeviceNames devices_;
  std::map<PeerId, std::string> recent_, older_;
};

}  // namespace boato
