// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/fleet/majority_check.hpp"

#include <algorithm>
#include <chrono>
#include <vector>

namespace boato {
namespace {

// The links that one partition breaks end within this time of each other.
constexpr Duration breaks_related_within = std::chrono::seconds{30};
constexpr Duration majority_probes_every = std::chrono::seconds{5};
// Among many nodes, so many links stand for a majority. The register judges a side that is larger.
constexpr std::size_t majority_links_max = 8;

}  // namespace

void MajorityCheck::on_break(Time now) {
  if ((peer_.self.flags & wire::flag_guest) != 0) return;
  while (!breaks_.empty() && breaks_.front() < now - breaks_related_within) breaks_.pop_front();
  breaks_.push_back(now);
  // A node that waits for its admission may have met only this peer.
  const auto remaining = std::ranges::count_if(peer_.links.all(), [&](const LinkInfo& link) {
    const NodeEntry* node = peer_.nodes.find(link.peer);
    return (link.flags & wire::flag_guest) == 0 && !(node && node->stores && node->seniority == 0);
  });
  peer_.reach.doubts_majority = peer_.reach.doubts_majority || std::ssize(breaks_) >= remaining;
  review(now);
}

// The register of a new node, or the one from a data folder, lists nodes as up that it has never reached.
// After a partition, the news that nodes are up can also overtake the topics that they have created.
void MajorityCheck::on_nodes_changed(Time now) {
  if (!has_had_majority_ && peer_.self.role == NodeRole::storage) peer_.reach.doubts_majority = true;
  review(now);
}

void MajorityCheck::review(Time now) {
  if (!peer_.reach.doubts_majority) return;
  std::size_t reached = 0;
  std::vector<const NodeEntry*> unreached;
  const auto is_reached = [&](const NodeEntry* node) {
    return node->id == peer_.self.id || peer_.links.find(node->id);
  };
  const std::vector<const NodeEntry*> nodes = peer_.reach.counted_nodes();
  for (const NodeEntry* node : nodes) {
    if (is_reached(node))
      ++reached;
    else if (node->up() && !node->addresses.empty())
      unreached.push_back(node);
  }
  const bool has_majority = reached >= std::min((nodes.size() + 1) / 2, majority_links_max) &&
                            !peer_.reach.is_younger_half(nodes, is_reached);
  has_had_majority_ = has_majority && (has_had_majority_ || nodes.size() > 2);
  peer_.reach.doubts_majority = !has_majority && !unreached.empty();
  if (!peer_.reach.doubts_majority || now < probe_at_) return;
  probe_at_ = now + majority_probes_every;
  // Each peer begins behind its own place, so that the probes of many peers spread.
  std::ranges::rotate(unreached, std::ranges::upper_bound(unreached, peer_.self.id, {}, &NodeEntry::id));
  unreached.resize(std::min(unreached.size(), majority_links_max));
  for (const NodeEntry* node : unreached) watch_.probe(now, *node);
}

}  // namespace boato
