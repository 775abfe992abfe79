// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/monitors/baseline_view.hpp"

#include "overlay/membership/membership.hpp"
#include "tools/sim/baselines/baseline_tally.hpp"

namespace boato::sim {

bool BaselineView::takes_part(std::uint32_t peer) const {
  return peer < cluster_.peers.size() && cluster_.peers[peer].staying();
}

bool BaselineView::holds(std::uint32_t peer, LinkId link) const {
  return cluster_.network.transport().holds(peer, link);
}

void BaselineView::neighbours(std::uint32_t peer, std::vector<Neighbour>& out) const {
  out.clear();
  if (!cluster_.peers[peer].up()) return;
  for (const ActivePeer& active : cluster_.peers[peer].core().membership().active())
    out.push_back({cluster_.peers.index_of(active.peer), active.link});
}

Time BaselineView::subscribed_since(std::uint32_t peer, std::uint32_t topic) const {
  return ghost_.subscribed_since(peer, topic);
}

bool BaselineView::takes(std::uint32_t peer, const Publication& publication) const {
  return ghost_.takes(peer, publication.topic, publication.x);
}

}  // namespace boato::sim
