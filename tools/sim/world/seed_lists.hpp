// SPDX-License-Identifier: Apache-2.0
// The seed addresses that an operator would configure for each peer.
#pragma once

#include "tools/sim/cluster/cluster.hpp"

#include <cstdint>
#include <map>
#include <span>
#include <vector>

namespace boato::sim {

class SeedLists {
 public:
  explicit SeedLists(const Cluster& cluster) : cluster_{cluster} {}

  // Chooses the seeds of a process that is starting.
  void reset(const SimPeer& peer);
  // The peer always gets these seeds.
  void fix(std::uint32_t peer, std::vector<Address> seeds) { fixed_[peer] = std::move(seeds); }
  // If none of the peer's seeds is serving, this function adds up to two peers that are, and returns true.
  bool replenish(const SimPeer& peer);
  [[nodiscard]] std::span<const Address> of(const SimPeer& peer) const { return seeds_[peer.index()]; }

 private:
  const Cluster& cluster_;
  std::vector<std::vector<Address>> seeds_;  // by peer
  std::map<std::uint32_t, std::vector<Address>> fixed_;
};

}  // namespace boato::sim
