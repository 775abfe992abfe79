// SPDX-License-Identifier: Apache-2.0
// Figures about the overlay and the rosters, taken from the cores of all running peers.
#pragma once

#include "tools/sim/cluster/cluster.hpp"
#include "tools/sim/metrics/graph.hpp"

namespace boato::sim {

// Rosters count as full from this value of roster_coverage.
inline constexpr double full_roster_coverage = 0.999;

// The active links between running peers.
[[nodiscard]] Graph overlay_graph(const PeerTable& peers);
// The share of all pairs of members in which the first lists the second. It is 1 without topics.
[[nodiscard]] double roster_coverage(const Cluster& cluster);
// Null if the peer is not a member. The peer must be up.
[[nodiscard]] const Roster* roster_at(const SimPeer& peer, const SimTopic& topic);

}  // namespace boato::sim
