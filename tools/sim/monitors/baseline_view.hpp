// SPDX-License-Identifier: Apache-2.0
// The world as the baseline protocols see it.
#pragma once

#include "tools/sim/baselines/baseline_net.hpp"
#include "tools/sim/cluster/cluster.hpp"
#include "tools/sim/oracles/ghost.hpp"

#include <cstdint>
#include <vector>

namespace boato::sim {

class BaselineView final : public BaselineHost {
 public:
  BaselineView(const Cluster& cluster, const Ghost& ghost) : cluster_{cluster}, ghost_{ghost} {}

  [[nodiscard]] bool takes_part(std::uint32_t peer) const override;
  [[nodiscard]] bool paused(std::uint32_t peer) const override { return cluster_.peers[peer].paused(); }
  [[nodiscard]] bool holds(std::uint32_t peer, LinkId link) const override;
  void neighbours(std::uint32_t peer, std::vector<Neighbour>& out) const override;
  [[nodiscard]] Time subscribed_since(std::uint32_t peer, std::uint32_t topic) const override;
  [[nodiscard]] bool takes(std::uint32_t peer, const Publication& publication) const override;

 private:
  const Cluster& cluster_;
  const Ghost& ghost_;
};

}  // namespace boato::sim
