// SPDX-License-Identifier: Apache-2.0
// Collects the journals of the overlay.
#include "node/host/base/clock.hpp"
#include "node/host/topology/roll_call.hpp"
#include "node/host/topology/timeline_merge.hpp"
#include "node/util/units.hpp"

#include <algorithm>
#include <set>

namespace boato {
namespace {

constexpr std::size_t register_witnesses = 3, site_witnesses_max = 8;

// The nodes that have run longest have seen the most. A partition looks different from each site.
void choose_register_witnesses(const RollCall& roll, std::map<PeerId, report::Question>& questions) {
  std::vector<const NodeInfo*> nodes;
  for (const NodeInfo& node : roll.nodes)
    if (questions.contains(node.id)) nodes.push_back(&node);
  std::ranges::sort(nodes, {}, &NodeInfo::since);
  std::set<std::string> sites;
  std::size_t chosen = 0;
  for (const NodeInfo* node : nodes)
    if ((sites.size() < site_witnesses_max && sites.insert(node->site).second) ||
        chosen++ < register_witnesses)
      questions.at(node->id).changes->of_register = true;
}

}  // namespace

Result<Timeline> overlay_timeline(const Peer& peer, Duration period, Duration within) {
  const RollCall roll = call_roll(peer, within);
  if (roll.views.empty()) return Error{Errc::closed, "the peer is closed"};
  auto questions =
      roll.to_all({.changes = report::ChangeQuestion{static_cast<std::uint64_t>(bounded(period).count())}});
  choose_register_witnesses(roll, questions);
  if (const auto own = questions.find(peer.id()); own != questions.end())
    own->second.changes->of_register = true;
  const std::uint64_t asked_us = wall_now_us();
  Reports reports = collect_reports(peer, std::move(questions), roll.within);

  Timeline timeline;
  std::vector<ObservedChange> changes;
  std::set<PeerId> answered;
  for (const Topology& view : roll.views) {
    const auto reported = reports.by_peer.find(view.id);
    if (reported == reports.by_peer.end() || !reported->second.changes) continue;
    report::Node& node = reported->second;
    answered.insert(view.id);
    if (node.changes->is_truncated) timeline.truncated.push_back({view.id, view.name});
    for (report::Change& change : node.changes->all) {
      change.at_us = asked_us - std::min(asked_us, node.wall_us - std::min(node.wall_us, change.at_us));
      changes.push_back({std::move(change), view.name});
    }
  }
  for (const NodeInfo& node : roll.nodes)
    if (node.state != NodeInfo::State::left && !answered.contains(node.id))
      timeline.silent.push_back({node.id, node.name});
  timeline.entries = merge_changes(std::move(changes));
  return timeline;
}

}  // namespace boato
