// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/monitors/overlay_survey.hpp"

#include "overlay/membership/membership.hpp"
#include "overlay/roster/roster.hpp"

#include <algorithm>
#include <vector>

namespace boato::sim {

Graph overlay_graph(const PeerTable& peers) {
  std::vector<std::uint32_t> vertex(peers.size(), no_peer);
  std::uint32_t vertices = 0;
  for (const SimPeer& peer : peers)
    if (peer.up()) vertex[peer.index()] = vertices++;
  Graph graph(vertices);
  const auto connect = [&](std::uint32_t from, std::uint32_t to) {
    if (std::ranges::find(graph[from], to) == graph[from].end()) graph[from].push_back(to);
  };
  for (const SimPeer& peer : peers) {
    if (!peer.up()) continue;
    for (const ActivePeer& active : peer.core().membership().active()) {
      const SimPeer* other = peers.find_machine(active.peer);
      if (!other) continue;
      connect(vertex[peer.index()], vertex[other->index()]);
      connect(vertex[other->index()], vertex[peer.index()]);
    }
  }
  return graph;
}

double roster_coverage(const Cluster& cluster) {
  std::uint64_t known = 0, pairs = 0;
  for (const SimTopic& topic : cluster.topics) {
    std::uint64_t members = 0, listed = 0;
    for (const SimPeer& peer : cluster.peers) {
      if (!peer.up() || !cluster.subscriptions.uses(peer.index(), topic.index)) continue;
      ++members;
      if (const Roster* roster = roster_at(peer, topic)) listed += roster->size();
    }
    pairs += members * members;
    known += std::min(listed, members * members);
  }
  return pairs == 0 ? 1 : static_cast<double>(known) / static_cast<double>(pairs);
}

const Roster* roster_at(const SimPeer& peer, const SimTopic& topic) {
  return topic.created ? peer.core().roster(topic.tag) : nullptr;
}

}  // namespace boato::sim
