// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/cluster/peer_table.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/link/sodium.hpp"
#include "overlay/link/toy_crypto.hpp"

#include <algorithm>
#include <array>

namespace boato::sim {

PeerTable::PeerTable(const Scheduler& scheduler, bool real_crypto)
    : scheduler_{scheduler},
      crypto_{real_crypto ? sodium_crypto() : toy_crypto()},
      network_id_{crypto_.hash(personal("boato/1 network"), std::array{bytes("boato/sim")}).raw},
      records_{crypto_, network_id_} {}

std::uint32_t PeerTable::add(bool listens) {
  return peers_.emplace_back(size(), scheduler_, crypto_, network_id_, listens).index();
}

void PeerTable::generate_key(std::uint32_t peer, Rng rng) {
  peers_[peer].generate_key(rng);
  const std::pair entry{ring_place(peers_[peer].id()), peer};
  by_ring_place_.insert(std::ranges::lower_bound(by_ring_place_, entry), entry);
}

std::uint32_t PeerTable::index_of(const PeerId& id) const {
  const auto it = std::ranges::lower_bound(by_ring_place_, std::pair{ring_place(id), std::uint32_t{0}});
  return it != by_ring_place_.end() && it->first == ring_place(id) ? it->second : no_peer;
}

const SimPeer* PeerTable::find_machine(const PeerId& id) const {
  const std::uint32_t peer = index_of(id);
  return peer != no_peer && peers_[peer].up() ? &peers_[peer] : nullptr;
}

const SimPeer* PeerTable::find_running(const PeerId& id) const {
  const SimPeer* peer = find_machine(id);
  return peer && peer->id() == id ? peer : nullptr;
}

std::vector<std::uint32_t> PeerTable::in_ring_order() const {
  std::vector<std::uint32_t> order;
  for (const auto& [place, peer] : by_ring_place_)
    if (ring_place(peers_[peer].id()) == place) order.push_back(peer);
  return order;
}

}  // namespace boato::sim
