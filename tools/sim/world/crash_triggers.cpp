// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/world/crash_triggers.hpp"

#include <algorithm>

namespace boato::sim {

bool CrashTriggers::must_forward(const FirstHop& hop) const {
  return std::ranges::any_of(cluster_.peers, [&](const SimPeer& peer) {
    return peer.index() != hop.peer && peer.up() && hop.part.has(ring_place(peer.id()));
  });
}

std::optional<FirstHop> CrashTriggers::choose_relay(std::span<const FirstHop> hops) {
  if (relay_crashes_ == 0) return std::nullopt;
  std::vector<FirstHop> relays;
  for (const FirstHop& hop : hops)
    if (must_forward(hop) && !publishers_.publishes(hop.peer)) relays.push_back(hop);
  if (relays.empty()) return std::nullopt;
  --relay_crashes_;
  return relays[cluster_.rng.below(relays.size())];
}

void CrashTriggers::on_first_delivery(const SimPeer& peer) {
  if (reader_crashes_ == 0) return;
  --reader_crashes_;
  cluster_.scheduler.plan(cluster_.now(), Happening::crash, victims_.size());
  victims_.push_back(peer.process());
}

}  // namespace boato::sim
