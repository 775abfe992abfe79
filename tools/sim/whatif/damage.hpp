// SPDX-License-Identifier: Apache-2.0
// Reads from a world which running peers are cut off, and which topics have no quorum.
#pragma once

#include "tools/sim/cluster/peer_table.hpp"

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace boato::sim {

class Damage {
 public:
  struct Quorum {
    std::uint32_t replicas = 0;
    std::uint32_t reachable = 0;  // in the largest part
    bool is_elsewhere = false;    // A part that is cut off has the majority.

    [[nodiscard]] bool holds() const { return 2 * reachable > replicas; }
  };

  explicit Damage(const PeerTable& peers);

  // The running peers that have no path of links to the largest part.
  [[nodiscard]] std::vector<std::uint32_t> cut_off() const;
  // Empty: the topic has no replicas.
  [[nodiscard]] std::optional<Quorum> quorum(std::string_view topic) const;

 private:
  const PeerTable& peers_;
  std::vector<std::uint32_t> part_;  // by peer: the first peer of its part, or no_peer if it is down
  std::uint32_t largest_ = no_peer;
};

}  // namespace boato::sim
