// SPDX-License-Identifier: Apache-2.0
#include "node/host/topology/weak_points.hpp"

#include "node/host/api/reports.hpp"
#include "node/host/topology/reach_graph.hpp"
#include "overlay/base/rng.hpp"
#include "tests/host/lab.hpp"

#include <algorithm>

namespace boato {
namespace {

using VertexSets = std::set<std::set<std::size_t>>;
using GraphEdge = std::pair<std::size_t, std::size_t>;

// The pieces that contain the given vertices, by plain flooding. `loss` is an edge, or one vertex twice.
VertexSets pieces_around(const Adjacency& graph, const std::vector<std::size_t>& starts, GraphEdge loss) {
  VertexSets pieces;
  for (const std::size_t start : starts) {
    std::set<std::size_t> piece{start};
    for (std::vector<std::size_t> open{start}; !open.empty();) {
      const std::size_t at = open.back();
      open.pop_back();
      for (const std::size_t next : graph[at])
        if (GraphEdge{next, next} != loss && GraphEdge{std::minmax(at, next)} != loss &&
            piece.insert(next).second)
          open.push_back(next);
    }
    pieces.insert(piece);
  }
  return pieces;
}

TEST(WeakPoints, AgreeWithRemovingEachVertexAndEdgeOfRandomGraphs) {
  Rng rng{1};
  std::size_t seen = 0;
  for (int round = 0; round < 300; ++round) {
    Adjacency graph(2 + rng.below(12));
    std::set<GraphEdge> edges;
    for (std::size_t i = rng.below(2 * graph.size()); i > 0; --i)
      if (const std::size_t a = rng.below(graph.size()), b = rng.below(graph.size());
          a != b && edges.insert(std::minmax(a, b)).second) {
        graph[a].push_back(b);
        graph[b].push_back(a);
      }
    std::map<GraphEdge, VertexSets> wanted, found;
    for (std::size_t vertex = 0; vertex < graph.size(); ++vertex)
      wanted[{vertex, vertex}] = pieces_around(graph, graph[vertex], {vertex, vertex});
    for (const GraphEdge& edge : edges) wanted[edge] = pieces_around(graph, {edge.first, edge.second}, edge);
    std::erase_if(wanted, [](const auto& entry) { return entry.second.size() < 2; });
    for (const WeakPoint& point : find_weak_points(graph)) {
      const std::size_t far = point.far.value_or(point.vertex);
      for (const auto& part : point.parts) {
        found[std::minmax(point.vertex, far)].emplace(part.begin(), part.end());
        EXPECT_LE(part.size(), point.parts.front().size());
      }
      EXPECT_EQ(std::ranges::count(point.parts.front(), far), 0);
    }
    ASSERT_EQ(found, wanted) << "round " << round;
    seen += found.size();
  }
  EXPECT_GT(seen, 500U);
}

// Peer 0 has a direct link to each of the others, which have none among themselves.
OverlayMap star_map(std::size_t count) {
  OverlayMap map;
  for (std::size_t index = 0; index < count; ++index) {
    MapPeer& peer = map.peers.emplace_back();
    peer.id.raw[0] = static_cast<std::uint8_t>(index / 256);
    peer.id.raw[1] = static_cast<std::uint8_t>(index % 256);
    peer.name = "n" + std::to_string(index);
    if (index > 0) peer.links.emplace_back().peer = map.peers.front().id;
  }
  return map;
}

TEST(ReachGraph, ADialThatSucceedsDisprovesACutNode) {
  const OverlayMap map = star_map(3);
  ReachGraph graph{map};
  ASSERT_EQ(graph.cut_nodes().size(), 1U);
  const ReachGraph::Dials dials = graph.next_dials();
  EXPECT_EQ(dials,
            (ReachGraph::Dials{{map.peers[1].id, {map.peers[2].id}}, {map.peers[2].id, {map.peers[1].id}}}));
  EXPECT_TRUE(graph.next_dials().empty());
  graph.add_connection(map.peers[1].id, map.peers[2].id);
  EXPECT_TRUE(graph.cut_nodes().empty());
}

TEST(ReachGraph, NeitherAGuestNorARelayedLinkConnectsTwoParts) {
  OverlayMap map = star_map(4);
  map.peers[3].kind = MapPeer::Kind::guest;
  for (const std::size_t other : {1U, 2U}) map.peers[3].links.emplace_back().peer = map.peers[other].id;
  MapLink& relayed = map.peers[1].links.emplace_back();
  relayed.peer = map.peers[2].id;
  relayed.relayed = true;
  ReachGraph graph{map};
  EXPECT_TRUE(graph.next_dials().empty());
  ASSERT_EQ(graph.cut_nodes().size(), 1U);
  EXPECT_EQ(graph.cut_nodes().front().node.name, "n0");
}

TEST(ReachGraph, TheNumberOfDialsGrowsOnlyInProportion) {
  const OverlayMap map = star_map(300);
  ReachGraph graph{map};
  std::size_t count = 0;
  for (auto dials = graph.next_dials(); !dials.empty(); dials = graph.next_dials())
    for (const auto& [dialler, targets] : dials) count += targets.size();
  EXPECT_GE(count, map.peers.size());
  EXPECT_LE(count, 32 * map.peers.size());
}

// The overlay grows until two of its nodes have no link.
TEST(DialTests, ReachANodeThatIsNotLinkedAndNoAddressOutsideTheRegister) {
  const Options node{.set = {{"node.storage", "true"}}};
  std::vector<Peer> peers;
  peers.reserve(64);
  peers.push_back(started(node));
  const auto unlinked_with_newest = [&] {
    const Topology view = peers.back().topology();
    return std::ranges::find_if(peers.begin(), peers.end() - 1, [&](const Peer& peer) {
      return std::ranges::count(view.links, peer.id(), &Topology::Link::peer) == 0;
    });
  };
  while (peers.size() < 12 || unlinked_with_newest() == peers.end() - 1) {
    ASSERT_LT(peers.size(), peers.capacity());
    peers.push_back(joined(peers.front(), node));
  }
  const PeerId target = unlinked_with_newest()->id(), dialler = peers.back().id();
  const Peer program = joined(peers.front());
  const report::Question question{.dials = {{target, program.id()}, 0}};
  std::vector<PeerId> reached;
  for (const auto until = std::chrono::steady_clock::now() + patience;
       reached.empty() && std::chrono::steady_clock::now() < until;)
    reached = collect_reports(peers.back(), {{dialler, question}}, patience).by_peer[dialler].dials.reached;
  EXPECT_THAT(reached, testing::ElementsAre(target));
}

}  // namespace
}  // namespace boato
