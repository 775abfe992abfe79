// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/world/roster_editor.hpp"

#include "overlay/roster/roster.hpp"
#include "tools/sim/monitors/overlay_survey.hpp"

#include <vector>

namespace boato::sim {

void RosterEditor::introduce_members() {
  // The seeds have opened their topics when they started.
  for (const SimPeer& peer : cluster_.peers)
    if (peer.up() && peer.index() >= cluster_.options.seeds) clients_.open_listed(peer);
  const std::vector<std::uint32_t> ring = cluster_.peers.in_ring_order();
  for (const SimTopic& topic : cluster_.topics) {
    std::vector<const SimPeer*> members;
    std::vector<const MemberRecord*> entries;
    for (const std::uint32_t index : ring) {
      const SimPeer& peer = cluster_.peers[index];
      const Roster* roster = peer.up() ? roster_at(peer, topic) : nullptr;
      if (!roster) continue;
      members.push_back(&peer);
      entries.push_back(roster->find(peer.id()));
    }
    for (const SimPeer* member : members) member->core().set_roster(member->now(), topic.tag, entries);
  }
  for (const SimPeer& peer : cluster_.peers)
    if (peer.up()) stepper_.finish_step(peer);
}

void RosterEditor::forget_members(double share, std::uint64_t seed) {
  Rng rng{seed};
  for (const SimPeer& peer : cluster_.peers) {
    if (!peer.up()) continue;
    for (const SimTopic& topic : cluster_.topics) {
      const Roster* roster = roster_at(peer, topic);
      if (!roster) continue;
      std::vector<const MemberRecord*> kept;
      for (const RingMember& member : roster->all())
        if (!rng.chance(share)) kept.push_back(member.record);
      peer.core().set_roster(peer.now(), topic.tag, kept);
    }
    stepper_.finish_step(peer);
  }
}

}  // namespace boato::sim
