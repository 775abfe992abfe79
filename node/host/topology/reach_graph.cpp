// SPDX-License-Identifier: Apache-2.0
#include "node/host/topology/reach_graph.hpp"

#include "node/host/inspect/dial_tests.hpp"

#include <algorithm>
#include <functional>

namespace boato {
namespace {

// Testing all pairs would take time in the square of the overlay's size.
constexpr std::size_t dial_partners_max = 16;

// A further gateway most likely has an address in the network of the peer that it would connect.
std::size_t address_likeness(const MapPeer& a, const MapPeer& b) {
  std::size_t longest = 0;
  for (const std::string& one : a.addresses)
    for (const std::string& other : b.addresses)
      longest = std::max(
          longest, static_cast<std::size_t>(std::count_if(one.begin(), std::ranges::mismatch(one, other).in1,
                                                          [](char c) { return c == '.' || c == ':'; })));
  return longest;
}

}  // namespace

ReachGraph::ReachGraph(const OverlayMap& map) {
  for (const MapPeer& peer : map.peers) {
    if (peer.kind == MapPeer::Kind::guest) continue;
    indexes_[peer.id] = peers_.size();
    peers_.push_back(&peer);
  }
  partners_.resize(peers_.size());
  for (std::size_t peer = 0; peer < peers_.size(); ++peer)
    for (const MapLink& link : peers_[peer]->links)
      if (const auto other = indexes_.find(link.peer); other != indexes_.end() && other->second != peer)
        (link.relayed ? tried_ : connected_).insert(std::minmax(peer, other->second));
}

void ReachGraph::add_connection(const PeerId& a, const PeerId& b) {
  if (a != b && indexes_.contains(a) && indexes_.contains(b))
    connected_.insert(std::minmax(indexes_.at(a), indexes_.at(b)));
}

// A node that carries no circuits joins two parts for gossip, but their members cannot link through it. So
// the search runs a second time without such nodes.
std::vector<WeakPoint> ReachGraph::weak_points() const {
  std::vector<WeakPoint> points;
  for (const bool only_relays : {false, true}) {
    if (only_relays && std::ranges::all_of(peers_, &MapPeer::relays)) break;
    Adjacency graph(peers_.size());
    for (const auto& [a, b] : connected_) {
      if (only_relays && !(peers_[a]->relays && peers_[b]->relays)) continue;
      graph[a].push_back(b);
      graph[b].push_back(a);
    }
    std::set<std::size_t> known;
    for (const WeakPoint& point : points)
      if (!point.far) known.insert(point.vertex);
    for (WeakPoint& point : find_weak_points(graph))
      if (point.far ? !only_relays && peers_[point.vertex]->site != peers_[*point.far]->site
                    : !known.contains(point.vertex))
        points.push_back(std::move(point));
  }
  return points;
}

std::vector<std::size_t> ReachGraph::likeliest_partners(std::size_t peer, const WeakPoint& point,
                                                        std::size_t own_part) const {
  // Among equals, each peer begins at another place, so that together they cover the other side.
  std::vector<std::pair<Pair, std::size_t>> ranked;
  for (std::size_t part = 0; part < point.parts.size(); ++part)
    for (const std::size_t other : part == own_part ? std::vector<std::size_t>{} : point.parts[part])
      if (const Pair pair = std::minmax(peer, other); !tried_.contains(pair) && !connected_.contains(pair))
        ranked.push_back({{address_likeness(*peers_[peer], *peers_[other]),
                           (other + peer * dial_partners_max) % peers_.size()},
                          other});
  std::ranges::sort(ranked, std::greater{});
  std::vector<std::size_t> partners;
  partners.reserve(ranked.size());
  for (const auto& [rank, other] : ranked) partners.push_back(other);
  return partners;
}

ReachGraph::Dials ReachGraph::next_dials() {
  Dials dials;
  const auto has_room = [&](std::size_t peer) {
    return dials[peers_[peer]->id].size() < DialTests::nodes_max;
  };
  for (const WeakPoint& point : weak_points())
    for (std::size_t part = 1; part < point.parts.size(); ++part)
      for (const std::size_t peer : point.parts[part]) {
        if (partners_[peer] == dial_partners_max) continue;
        for (const std::size_t other : likeliest_partners(peer, point, part)) {
          if (partners_[peer] == dial_partners_max || !has_room(peer)) break;
          ++partners_[peer];
          tried_.insert(std::minmax(peer, other));
          dials[peers_[peer]->id].push_back(peers_[other]->id);
          if (has_room(other)) dials[peers_[other]->id].push_back(peers_[peer]->id);
        }
      }
  std::erase_if(dials, [](const auto& entry) { return entry.second.empty(); });
  return dials;
}

std::vector<NamedPeer> ReachGraph::cut_off(const WeakPoint& point) const {
  std::vector<NamedPeer> peers;
  for (std::size_t part = 1; part < point.parts.size(); ++part)
    for (const std::size_t peer : point.parts[part]) peers.push_back(named(peer));
  std::ranges::sort(peers, {}, &NamedPeer::name);
  return peers;
}

std::set<PeerId> ReachGraph::largest_part() const {
  // One further vertex with an edge to each peer holds the parts together, so they are what its loss leaves.
  Adjacency graph(peers_.size() + 1);
  const auto connect = [&](std::size_t a, std::size_t b) {
    graph[a].push_back(b);
    graph[b].push_back(a);
  };
  for (const auto& [a, b] : connected_) connect(a, b);
  std::vector<std::size_t> largest;
  for (std::size_t peer = 0; peer < peers_.size(); ++peer) {
    connect(peer, peers_.size());
    largest.push_back(peer);
  }
  for (WeakPoint& point : find_weak_points(graph))
    if (point.vertex == peers_.size() && !point.far) largest = std::move(point.parts.front());
  std::set<PeerId> ids;
  for (const std::size_t peer : largest) ids.insert(peers_[peer]->id);
  return ids;
}

std::vector<CutNode> ReachGraph::cut_nodes() const {
  std::vector<CutNode> nodes;
  for (const WeakPoint& point : weak_points())
    if (!point.far) nodes.push_back({named(point.vertex), cut_off(point)});
  std::ranges::sort(nodes, {}, [](const CutNode& cut) { return cut.node.name; });
  return nodes;
}

std::vector<SingleLink> ReachGraph::single_links() const {
  std::vector<SingleLink> links;
  for (const WeakPoint& point : weak_points())
    if (point.far)
      links.push_back({named(point.vertex), named(*point.far), peers_[point.vertex]->site,
                       peers_[*point.far]->site, cut_off(point)});
  std::ranges::sort(links, {},
                    [](const SingleLink& link) { return std::tie(link.near.name, link.far.name); });
  return links;
}

}  // namespace boato
