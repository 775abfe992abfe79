// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/base/reach.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace boato {
namespace {

constexpr std::uint32_t reach_roles = wire::role_out_of_touch | wire::role_isolated;
constexpr std::size_t told_callers_max = 256;

bool leads_to_guest(const LinkInfo& link) { return (link.flags & wire::flag_guest) != 0; }

// The storage nodes define the overlay if there are any, because other nodes may be devices that come and go.
// A node that waits for its admission may have joined either side of a partition.
std::vector<const NodeEntry*> defining_nodes(const NodeRegister& nodes) {
  bool has_folders = false, has_admitted = false;
  for (const auto& [id, node] : nodes.all()) {
    has_folders = has_folders || (node.is_storage_node() && node.has_folder());
    has_admitted = has_admitted || (node.is_storage_node() && node.seniority > 0);
  }
  std::vector<const NodeEntry*> found;
  for (const auto& [id, node] : nodes.all())
    if (!node.gone() && (node.stores || nodes.storage_nodes() == 0) && (node.has_folder() || !has_folders) &&
        (node.seniority > 0 || !has_admitted))
      found.push_back(&node);
  return found;
}

}  // namespace

bool Reach::bootstrapped() const {
  const bool knows_no_peer = peer_.links.without_leaves() == 0 && neighbours_expected_until_ == Time{};
  return peer_.membership.joined() && (peer_.directory.compared() || knows_no_peer);
}

// The register of a leaf is a snapshot from its last declaration, so a leaf relies on its parent's word.
std::vector<const NodeEntry*> Reach::counted_nodes() const {
  if (peer_.self.is_leaf()) return {};
  std::vector<const NodeEntry*> counted = defining_nodes(peer_.nodes);
  std::erase_if(counted, [](const NodeEntry* node) { return node->phase >= wire::NodePhase::stopped; });
  return counted;
}

bool Reach::is_younger_half(const std::vector<const NodeEntry*>& nodes,
                            const std::function<bool(const NodeEntry*)>& belongs) const {
  if (nodes.empty() || peer_.nodes.storage_nodes() == 0) return false;
  const auto age = [](const NodeEntry* node) {
    return std::tuple{node->seniority == 0, node->seniority, node->id};
  };
  return 2 * std::ranges::count_if(nodes, belongs) == std::ssize(nodes) &&
         !belongs(std::ranges::min(nodes, {}, age));
}

// A node that has stopped may have started again beyond a partition. One that waits for its admission may
// have got it there.
bool Reach::may_decide_elsewhere(const std::function<bool(const PeerId&)>& is_silent) const {
  std::vector<const NodeEntry*> nodes = defining_nodes(peer_.nodes);
  const auto is_here = [&](const NodeEntry* node) {
    return node->up() && node->phase < wire::NodePhase::stopped && !(is_silent && is_silent(node->id));
  };
  if (!std::ranges::all_of(nodes, is_here))
    for (const auto& [id, node] : peer_.nodes.all())
      if (node.is_storage_node() && node.has_folder() && node.down() && std::ranges::count(nodes, &node) == 0)
        nodes.push_back(&node);
  return 2 * std::ranges::count_if(nodes, is_here) < std::ssize(nodes) || is_younger_half(nodes, is_here);
}

std::vector<const NodeEntry*> Reach::stopped_deciders() const {
  if (!may_decide_elsewhere()) return {};
  std::vector<const NodeEntry*> nodes = defining_nodes(peer_.nodes);
  std::erase_if(nodes, [&](const NodeEntry* node) {
    return node->phase < wire::NodePhase::stopped || node->id == peer_.self.id;
  });
  return nodes;
}

void Reach::set_stopped_nodes_silent(bool are_silent) {
  if (std::exchange(are_stopped_nodes_silent_, are_silent) != are_silent) counted_revision_ = 0;
}

// Either half of an even split may be all that is left, so neither is a minority.
void Reach::count_nodes() {
  const NodeRegister& nodes = peer_.nodes;
  const NodeEntry* own = nodes.find(peer_.self.id);
  bool is_last = own && own->seniority > 0 && nodes.all().size() > 1;
  is_unfounded_ = nodes.storage_nodes() > 0 || (peer_.self.flags & wire::flag_guest) == 0;
  for (const auto& [id, node] : nodes.all()) {
    // A node that this run has not seen stop may have started again since.
    is_last = is_last && (id == peer_.self.id || node.has_ended() ||
                          (node.phase == wire::NodePhase::stopped && met_a_peer_));
    is_unfounded_ = is_unfounded_ && node.seniority == 0;
  }
  peer_.membership.set_last_node(is_last);
  const std::vector<const NodeEntry*> counted = counted_nodes();
  const auto up = std::ranges::count_if(counted, &NodeEntry::up);
  may_be_minority_ = !met_a_node_ && !peer_.self.is_leaf() && 2 * up < std::ssize(defining_nodes(nodes));
  are_stopped_nodes_silent_ = are_stopped_nodes_silent_ && may_decide_elsewhere();
  may_be_outvoted_ = are_stopped_nodes_silent_ || (up < std::ssize(counted) && may_decide_elsewhere());
  lacks_most_ = !counted.empty() && 2 * up <= std::ssize(counted);
  in_younger_half_ = is_younger_half(counted, &NodeEntry::up);
  if (std::exchange(in_minority_, 2 * up < std::ssize(counted)) && !in_minority_) has_silent_nodes_ = false;
}

// Nodes that have met only each other may all wait for a seed in an overlay that exists. A peer without seeds
// waits for nobody, and a lookup waits for its answer.
bool Reach::awaits_overlay(bool trusts_hearsay) const {
  const auto is_isolated = [](const LinkInfo& link) { return (link.peer_reach & wire::role_isolated) != 0; };
  const auto is_awaited = [](const auto& entry) { return entry.second.stores && entry.second.down(); };
  return is_unfounded_ && peer_.membership.has_seeds() &&
         (peer_.membership.awaits_seed() || std::ranges::any_of(peer_.nodes.all(), is_awaited) ||
          (trusts_hearsay &&
           (has_outlived_waiting_nodes() || std::ranges::any_of(peer_.links.all(), is_isolated)))) &&
         std::ranges::none_of(peer_.links.all(), &LinkInfo::seedless);
}

// Any other node takes part in a founding as soon as the register lists it.
bool Reach::has_outlived_waiting_nodes() const {
  bool has_outlived = has_lost_waiting_node_;
  for (const LinkInfo& link : peer_.links.all()) {
    const NodeEntry* node = leads_to_guest(link) ? nullptr : peer_.nodes.find(link.peer);
    if (node && !node->has_ended()) return false;
    has_outlived = has_outlived || (node && (link.peer_reach & wire::role_isolated) != 0);
  }
  return has_outlived && peer_.membership.has_seeds();
}

// Only the admission of a storage node ends a report that has gone round in a circle.
bool Reach::lacks_majority() const {
  return doubts_majority || (in_minority_ && has_silent_nodes_) ||
         awaits_overlay(peer_.nodes.storage_nodes() > 0);
}

// The only storage node misses no declaration with replicas, whoever else is away.
bool Reach::expects_nodes(Time now) const {
  if (now >= neighbours_expected_until_ || peer_.membership.is_last_node()) return false;
  const NodeEntry* own = peer_.nodes.find(peer_.self.id);
  return !own || !own->is_storage_node() || peer_.nodes.storage_nodes() > 1;
}

bool Reach::all_neighbours_say(std::uint32_t role) const {
  const auto says = [&](const ActivePeer& neighbour) {
    const LinkInfo* link = peer_.links.find(neighbour.link);
    return link && (link->peer_reach & role) != 0;
  };
  return !peer_.membership.active().empty() && std::ranges::all_of(peer_.membership.active(), says);
}

void Reach::await_neighbour(Time now, Time since) {
  neighbour_awaited_since_ = since;
  extend_isolation(now);
}

void Reach::extend_isolation(Time now) {
  if (neighbour_awaited_since_ == never) return;
  const auto is_heard = [&](const ActivePeer& neighbour) {
    const LinkInfo* link = peer_.links.find(neighbour.link);
    return link && link->last_heard >= neighbour_awaited_since_;
  };
  if (peer_.membership.active().empty() || std::ranges::any_of(peer_.membership.active(), is_heard))
    neighbour_awaited_since_ = never;
  else
    isolated_until_ = std::max(isolated_until_, now + peer_.config.membership.ping_quiet);
}

bool Reach::is_out_of_touch(Time now) const {
  return !peer_.membership.joined() || in_minority_ || in_younger_half_ || may_be_minority_ ||
         may_be_outvoted_ || doubts_majority || awaits_overlay(true) ||
         all_neighbours_say(wire::role_out_of_touch) || expects_nodes(now);
}

void Reach::expect_neighbours(Time now) {
  neighbours_expected_until_ = now + peer_.config.expect_neighbours_for;
}

void Reach::expect_guests(Time now) { guests_expected_until_ = now + peer_.config.expect_guests_for; }

void Reach::note_link_up(const LinkInfo& link) {
  met_a_peer_ = true;
  if (!leads_to_guest(link) && !std::exchange(met_a_node_, true)) count_nodes();
}

void Reach::note_link_down(Time now, const LinkInfo& link, CloseReason why) {
  if (leads_to_guest(link) || cut_off_) return;
  has_lost_waiting_node_ =
      (link.peer_reach & wire::role_isolated) != 0 && std::ranges::all_of(peer_.links.all(), leads_to_guest);
  last_link_was_silent_ = is_silence(why);
  if (last_link_was_silent_) last_silence_ = now;
  has_silent_nodes_ = has_silent_nodes_ || last_link_was_silent_;
}

void Reach::on_roles(LinkInfo& link, std::uint32_t roles) {
  link.peer_reach = roles & reach_roles;
  if (in_minority_ && (roles & wire::role_isolated) != 0) note_silent_node();
}

void Reach::update(Time now) {
  if (std::exchange(counted_revision_, peer_.nodes.revision()) != peer_.nodes.revision()) {
    count_nodes();
    for (const LinkInfo& link : peer_.links.all())
      if (in_minority_ && (link.peer_reach & wire::role_isolated) != 0) note_silent_node();
  }
  const bool has_neighbour = !peer_.membership.active().empty();
  if (has_neighbour) neighbours_expected_until_ = Time{};
  cut_off_ = last_link_was_silent_ && !has_neighbour;
  isolated_until_ = peer_.membership.joined() && !lacks_majority() && !all_neighbours_say(wire::role_isolated)
                        ? std::max(neighbours_expected_until_, guests_expected_until_)
                        : never;
  extend_isolation(now);
  if (is_out_of_touch(now))
    in_touch_since_ = never;
  else if (in_touch_since_ == never && met_a_peer_ && bootstrapped())
    in_touch_since_ = now;
  tell_links(now);
}

// A guest takes its node's view for the overlay, so the node catches up before it withdraws its word.
void Reach::tell_links(Time now) {
  if ((peer_.self.flags & wire::flag_guest) != 0) return;
  const std::uint32_t to_nodes = lacks_majority() ? reach_roles : 0;
  const bool is_behind = is_out_of_touch(now) || (told_guests_ != 0 && !bootstrapped());
  const std::uint32_t to_guests = isolated_until_ == never ? reach_roles
                                  : is_behind              ? std::uint32_t{wire::role_out_of_touch}
                                                           : 0;
  const bool has_new_links = std::exchange(told_revision_, peer_.links.revision()) != peer_.links.revision();
  if (to_nodes == told_nodes_ && to_guests == told_guests_ && (to_guests == 0 || !has_new_links)) return;
  told_nodes_ = to_nodes;
  told_guests_ = to_guests;
  if (to_nodes == 0) told_callers_.clear();
  for (const LinkInfo& link : peer_.links.all()) {
    if (to_nodes != 0 && !link.dialed && !leads_to_guest(link) && told_callers_.size() < told_callers_max)
      told_callers_.insert(link.peer);
    // Each node waits for a moment after it has dialled its seed, which must not put that seed out of touch.
    const bool is_own_contact = link.dialed && !told_callers_.contains(link.peer) &&
                                peer_.nodes.storage_nodes() == 0 && !doubts_majority && !in_minority_;
    const std::uint32_t roles = leads_to_guest(link) ? to_guests : is_own_contact ? 0 : to_nodes;
    if (std::exchange(peer_.links.edit(link.id)->reach, roles) != roles)
      peer_.membership.show_life(link.id, peer_.fx);
  }
}

}  // namespace boato
