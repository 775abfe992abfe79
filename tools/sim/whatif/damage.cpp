// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/whatif/damage.hpp"

#include "overlay/membership/directory.hpp"
#include "overlay/wire/contract.hpp"

#include <map>

namespace boato::sim {

Damage::Damage(const PeerTable& peers) : peers_{peers}, part_(peers.size(), no_peer) {
  std::size_t largest_size = 0;
  for (const SimPeer& first : peers) {
    if (!first.up() || part_[first.index()] != no_peer) continue;
    std::vector<const SimPeer*> part{&first};
    part_[first.index()] = first.index();
    for (std::size_t next = 0; next < part.size(); ++next)
      for (const LinkInfo& link : part[next]->core().links().all()) {
        const SimPeer* other = peers.find_running(link.peer);
        // A relayed link can outlast its relay for a while.
        if (!other || link.relays > 0 || part_[other->index()] != no_peer) continue;
        part_[other->index()] = first.index();
        part.push_back(other);
      }
    if (part.size() <= largest_size) continue;
    largest_size = part.size();
    largest_ = first.index();
  }
}

std::vector<std::uint32_t> Damage::cut_off() const {
  std::vector<std::uint32_t> peers;
  for (std::uint32_t peer = 0; peer < part_.size(); ++peer)
    if (part_[peer] != no_peer && part_[peer] != largest_) peers.push_back(peer);
  return peers;
}

std::optional<Damage::Quorum> Damage::quorum(std::string_view topic) const {
  const TopicRecord* record = nullptr;
  for (const SimPeer& peer : peers_)
    if (!record && peer.up()) record = peer.core().directory().find(topic);
  if (!record || record->replicas.voters().empty()) return std::nullopt;
  std::map<std::uint32_t, std::uint32_t> by_part;
  Quorum quorum;
  for (const PeerId& voter : record->replicas.voters()) {
    ++quorum.replicas;
    ++by_part[part_[peers_.index_of(voter)]];
  }
  by_part.erase(no_peer);
  quorum.reachable = by_part[largest_];
  for (const auto& [part, count] : by_part)
    quorum.is_elsewhere = quorum.is_elsewhere || (part != largest_ && 2 * count > quorum.replicas);
  return quorum;
}

}  // namespace boato::sim
