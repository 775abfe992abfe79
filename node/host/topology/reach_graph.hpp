// SPDX-License-Identifier: Apache-2.0
// Which peers of a map can dial each other, as far as their direct links and test dials show it.
#pragma once

#include <boato/topology.hpp>

#include "node/host/topology/weak_points.hpp"

#include <map>
#include <set>
#include <utility>
#include <vector>

namespace boato {

class ReachGraph {
 public:
  using Dials = std::map<PeerId, std::vector<PeerId>>;  // the targets of each dialler

  // The map must outlive the graph.
  explicit ReachGraph(const OverlayMap& map);

  // The dials that could disprove a weak point. None is returned twice. Empty: the graph is as known as it
  // gets.
  [[nodiscard]] Dials next_dials();
  void add_connection(const PeerId& a, const PeerId& b);

  [[nodiscard]] std::set<PeerId> largest_part() const;
  [[nodiscard]] std::vector<CutNode> cut_nodes() const;
  [[nodiscard]] std::vector<SingleLink> single_links() const;

 private:
  using Pair = std::pair<std::size_t, std::size_t>;

  [[nodiscard]] std::vector<WeakPoint> weak_points() const;
  [[nodiscard]] std::vector<std::size_t> likeliest_partners(std::size_t peer, const WeakPoint& point,
                                                            std::size_t own_part) const;
  [[nodiscard]] NamedPeer named(std::size_t peer) const { return {peers_[peer]->id, peers_[peer]->name}; }
  [[nodiscard]] std::vector<NamedPeer> cut_off(const WeakPoint& point) const;

  std::vector<const MapPeer*> peers_;
  std::map<PeerId, std::size_t> indexes_;
  std::set<Pair> connected_;
  std::set<Pair> tried_;               // by a test, or by the two ends of a relayed link
  std::vector<std::size_t> partners_;  // how many have been chosen for each peer
};

}  // namespace boato
