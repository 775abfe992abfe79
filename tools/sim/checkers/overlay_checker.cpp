// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/checkers/overlay_checker.hpp"

#include "overlay/core/inspect/peer_view.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/stream/event_cache.hpp"
#include "overlay/wire/view_messages.hpp"

#include <algorithm>
#include <map>
#include <numeric>
#include <utility>
#include <vector>

namespace boato::sim {
namespace {

constexpr int link_samples = 4;
// The invariants include the rosters, so checking all n cores costs n * n.
constexpr std::uint32_t cores_checked_max = 2000;

}  // namespace

OverlayChecker::LinkRoles OverlayChecker::one_sided_links() const {
  LinkRoles claims, one_sided;
  for (const SimPeer& peer : cluster_.peers) {
    if (!peer.up() || peer.self().is_leaf()) continue;
    for (const PeerView::Link& link : peer.core().own_view().links)
      claims.emplace(peer.index(), cluster_.peers.index_of(link.peer),
                     link.roles & (wire::view_active | wire::view_mesh));
  }
  for (const auto& [peer, other, roles] : claims) {
    const auto back = claims.lower_bound({other, peer, 0});
    const bool linked = back != claims.end() && std::get<0>(*back) == other && std::get<1>(*back) == peer;
    const std::uint32_t unconfirmed = linked ? roles & ~std::get<2>(*back) : roles;
    for (const std::uint32_t role : {wire::view_active, wire::view_mesh})
      if ((unconfirmed & role) != 0) one_sided.emplace(peer, other, role);
  }
  return one_sided;
}

bool OverlayChecker::sample_links() {
  LinkRoles found = one_sided_links();
  if (samples_ > 0) std::erase_if(found, [&](const auto& link) { return !suspects_.contains(link); });
  suspects_ = std::move(found);
  if (++samples_ < link_samples && !suspects_.empty()) return true;
  samples_ = 0;
  for (const auto& [peer, other, role] : suspects_)
    reporter_.violation(role == wire::view_active ? "views" : "mesh", peer,
                        "sees peer " + std::to_string(other) + " as a neighbour, but the link is one-sided");
  return false;
}

void OverlayChecker::check_connected() const {
  std::vector<std::uint32_t> parent(cluster_.peers.size());
  std::iota(parent.begin(), parent.end(), 0U);
  const auto root = [&](std::uint32_t i) {
    while (parent[i] != i) i = parent[i] = parent[parent[i]];
    return i;
  };
  std::vector<std::uint32_t> running;
  for (const SimPeer& peer : cluster_.peers) {
    if (!peer.up()) continue;
    running.push_back(peer.index());
    for (const PeerView::Link& link : peer.core().own_view().links) {
      const SimPeer* other = cluster_.peers.find_machine(link.peer);
      if (other && (link.roles & wire::view_active) != 0) parent[root(peer.index())] = root(other->index());
    }
  }
  for (const std::uint32_t peer : running)
    if (root(peer) != root(running.front()))
      return reporter_.violation("island", peer,
                                 "is not connected with peer " + std::to_string(running.front()));
}

void OverlayChecker::check_directories() const {
  using Versions = std::vector<std::pair<TopicTag, std::uint64_t>>;
  std::map<Versions, std::vector<std::uint32_t>> groups;
  for (const SimPeer& peer : cluster_.peers) {
    if (!peer.staying() || peer.self().is_leaf()) continue;
    Versions versions;
    peer.core().directory().each(
        [&](const TopicRecord& record) { versions.emplace_back(record.tag, record.version); });
    groups[std::move(versions)].push_back(peer.index());
  }
  const auto largest =
      std::ranges::max_element(groups, {}, [](const auto& group) { return group.second.size(); });
  for (const auto& [versions, peers] : groups)
    if (&peers != &largest->second)
      reporter_.violation("directory", peers.front(),
                          "and " + std::to_string(peers.size() - 1) +
                              " more know other topics or contacts than peer " +
                              std::to_string(largest->second.front()) + " and most others");
}

void OverlayChecker::check_limits() const {
  const std::uint32_t stride = cluster_.peers.size() / cores_checked_max + 1;
  for (const SimPeer& peer : cluster_.peers) {
    if (!peer.up()) continue;
    const PeerCore& core = peer.core();
    if (peer.index() % stride == 0) core.check_invariants();
    const auto check = [&](const char* what, std::size_t value, std::size_t limit) {
      if (value > limit)
        reporter_.violation("caps", "peer " + std::to_string(peer.index()) + ": " + what + " " +
                                        std::to_string(value) + " > " + std::to_string(limit));
    };
    check("links", core.links().size(), links_max);
    check("cache bytes", core.cache().bytes(), cluster_.options.core.cache.bytes_max);
    check("cache batches", core.cache().batches(), cluster_.options.core.cache.batches_max);
  }
}

}  // namespace boato::sim
