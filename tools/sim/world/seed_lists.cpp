// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/world/seed_lists.hpp"

#include <algorithm>

namespace boato::sim {

void SeedLists::reset(const SimPeer& peer) {
  seeds_.resize(cluster_.peers.size());
  std::vector<Address>& seeds = seeds_[peer.index()];
  seeds.clear();
  if (const auto fixed = fixed_.find(peer.index()); fixed != fixed_.end()) {
    seeds = fixed->second;
    return;
  }
  std::uint32_t known = std::min(cluster_.options.seeds, cluster_.peers.size());
  // At its first start, a seed knows only the seeds before it.
  if (peer.process().start == 1) known = std::min(known, peer.index());
  for (std::uint32_t seed = 0; seed < known; ++seed)
    if (seed != peer.index() && cluster_.network.reach().can_dial(peer.index(), seed))
      seeds.push_back(address_of(seed));
  replenish(peer);
}

bool SeedLists::replenish(const SimPeer& peer) {
  std::vector<Address>& seeds = seeds_[peer.index()];
  const PeerTable& peers = cluster_.peers;
  if (std::ranges::any_of(seeds, [&](const Address& seed) { return peers[peer_at(seed)].serving(); }))
    return false;
  const std::size_t limit = seeds.size() + 2;
  for (std::uint32_t other = 0; other < peers.size() && seeds.size() < limit; ++other)
    if (other != peer.index() && peers[other].serving() && !peers[other].self().is_leaf() &&
        cluster_.network.reach().can_dial(peer.index(), other))
      seeds.push_back(address_of(other));
  return true;
}

}  // namespace boato::sim
