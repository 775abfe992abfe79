// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/base/address_evidence.hpp"

#include "overlay/base/identity_mutants.hpp"

#include <algorithm>

namespace boato {

namespace {

std::optional<PeerId> running_at(const PeerContext& peer, const wire::AddressList& addresses) {
  if (addresses == peer.self.addresses) return peer.self.id;
  for (const LinkInfo& link : peer.links.all())
    if (addresses == link.addresses && (link.flags & wire::flag_guest) == 0) return link.peer;
  return std::nullopt;
}

}  // namespace

bool may_return(const PeerContext& peer, const PeerId& absent) {
  const NodeEntry* node = peer.nodes.find(absent);
  return node && node->has_folder() && !BOATO_MUTANT(mutant::address_replaces_node);
}

std::optional<PeerId> successor_at(const PeerContext& peer, const PeerId& absent,
                                   const wire::AddressList& addresses) {
  if (absent == peer.self.id || peer.links.find(absent) || addresses.empty()) return std::nullopt;
  const std::optional<PeerId> other = running_at(peer, addresses);
  if (BOATO_MUTANT(mutant::address_replaces_node)) return other;
  if (!other || peer.has_shared_address || may_return(peer, absent)) return std::nullopt;
  // The successor of a node reports it in the register. A third peer cannot know whether both ran at once.
  if (peer.nodes.find(absent) && other != peer.self.id) return std::nullopt;
  return other;
}

bool proves_vacancy(const PeerContext& peer, const DialWish& dial) {
  if (!dial.vacant || BOATO_MUTANT(mutant::address_replaces_node)) return dial.vacant;
  return !running_at(peer, dial.addresses) || (!peer.has_shared_address && !may_return(peer, dial.peer));
}

std::vector<RememberedPeer> with_ids(std::span<const RememberedPeer> peers, const NodeRegister& nodes) {
  std::vector<RememberedPeer> known;
  for (RememberedPeer peer : peers) {
    for (const auto& [id, node] : nodes.all())
      if (peer.id == PeerId{} && !node.gone() && std::ranges::count(node.addresses, peer.address) > 0)
        peer.id = id;
    if (peer.id != PeerId{} || nodes.all().empty()) known.push_back(peer);
  }
  return known;
}

}  // namespace boato
