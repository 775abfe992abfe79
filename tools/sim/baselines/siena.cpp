// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/baselines/siena.hpp"

#include <algorithm>
#include <ranges>

namespace boato::sim {

namespace {
constexpr Duration tree_kept = std::chrono::seconds{1};
}

void Siena::on_publish(Time now, std::uint32_t peer, std::uint32_t publication) {
  if (grown_ == never || now - grown_ >= tree_kept) {
    if (grown_ == never || !host_.takes_part(root_)) root_ = peer;
    grow_tree(root_);
    grown_ = now;
  }
  routes_.resize(publication + std::size_t{1});
  routes_[publication] = route(peer, publications_[publication]);
  forward(now, peer, publication, 1);
}

void Siena::on_packet(Time now, const Packet& packet) {
  if (has(packet.to, packet.publication)) return;
  accept(now, packet);
  forward(now, packet.to, packet.publication, static_cast<std::uint8_t>(packet.hops + 1));
}

void Siena::forward(Time now, std::uint32_t peer, std::uint32_t publication, std::uint8_t hops) {
  for (const Branch& branch : std::ranges::equal_range(routes_[publication], peer, {}, &Branch::from))
    send_payload(now, peer, branch.to, publication, hops);
}

void Siena::grow_tree(std::uint32_t root) {
  tree_.clear();
  std::vector<bool> reached;
  std::vector<Neighbour> neighbours;
  const auto reach = [&](std::uint32_t peer) {
    if (tree_.size() <= peer) tree_.resize(peer + std::size_t{1}), reached.resize(peer + std::size_t{1});
    const bool first = !reached[peer];
    reached[peer] = true;
    return first;
  };
  std::vector<std::uint32_t> order{root};
  reach(root);
  for (std::size_t i = 0; i < order.size(); ++i) {
    host_.neighbours(order[i], neighbours);
    for (const Neighbour& to : neighbours) {
      if (!host_.takes_part(to.peer) || !reach(to.peer)) continue;
      tree_[order[i]].push_back(to);
      tree_[to.peer].push_back({order[i], to.link});
      order.push_back(to.peer);
    }
  }
}

// Walks the tree from the publisher and leaves out what leads to nobody who wants the event.
std::vector<Siena::Branch> Siena::route(std::uint32_t publisher, const Publication& publication) const {
  std::vector<Branch> walk, out;
  std::vector<bool> needed(tree_.size());
  const auto add_branches = [&](std::uint32_t peer, std::uint32_t but) {
    if (peer >= tree_.size()) return;
    for (const Neighbour& to : tree_[peer])
      if (to.peer != but) walk.push_back({peer, to});
  };
  add_branches(publisher, publisher);
  for (std::size_t i = 0; i < walk.size(); ++i) add_branches(walk[i].to.peer, walk[i].from);
  for (const Branch& branch : std::views::reverse(walk)) {
    if (!needed[branch.to.peer] && !host_.takes(branch.to.peer, publication)) continue;
    needed[branch.from] = true;
    out.push_back(branch);
  }
  std::ranges::stable_sort(out, {}, &Branch::from);
  return out;
}

}  // namespace boato::sim
