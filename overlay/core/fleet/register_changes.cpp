// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/fleet/register_changes.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::size_t nodes_for_full_replication = 3;
constexpr Duration stop_delay_max = std::chrono::seconds{2};

}  // namespace

bool RegisterChanges::is_wanted(const NodeEntry& node) const {
  if (node.id == peer_.self.id) return own_.needs_admission();
  return node.remark.verdict == wire::NodeVerdict::forgetting && !node.gone() && !peer_.links.find(node.id);
}

void RegisterChanges::advance(Time now) {
  if (!change_ && own_.needs_admission() && peer_.membership.joined() && gossip_.is_informed())
    change_ = Change{peer_.self.id};
  const NodeEntry* node = change_ ? peer_.nodes.find(change_->node) : nullptr;
  if (!node || !is_wanted(*node) || peer_.leaving) return change_.reset();

  const Electorate electorate = node_electorate(now, peer_, node->id);
  if (change_->entry != node->hash || change_->electorate != electorate.hash())
    change_ = Change{node->id, node->hash, electorate.hash(), VoteRound{rng_.next()}};
  const auto agrees = [&](const PeerId& id) { return change_->round.is_granted_by(peer_, id); };
  std::vector<PeerId> asked = electorate.nodes();
  // The first admission founds an overlay. It needs every node that is up, since one of them may still be
  // waiting for a seed in an overlay that exists. A node with seeds also needs those that are down.
  const bool founds = node->id == peer_.self.id && has_only_joining_nodes(peer_.nodes);
  for (const auto& [id, other] : peer_.nodes.all())
    if (founds && other.stores && (other.up() || (other.down() && !node->is_founder()))) asked.push_back(id);
  if (founds && peer_.reach.has_outlived_waiting_nodes()) return;
  if (founds ? std::ranges::all_of(asked, agrees) : electorate.has_majority(agrees)) {
    if (node->id == peer_.self.id && !founds && !advance_directory_check(now)) return;
    change_.reset();
    if (node->id == peer_.self.id) return own_.admit(now);
    return peer_.nodes.remark(now, *node, wire::NodeVerdict::forgotten);
  }
  // The nodes that are down return by themselves, so they are not dialled again and again.
  std::erase_if(asked, [&](const PeerId& id) { return peer_.nodes.is_absent(id) && !peer_.links.find(id); });
  std::vector<std::byte> entry;
  node->append_statements(entry);
  change_->round.ask(now, peer_, asked, {0, wire::VoteStep::store_node, {}, change_->electorate, 0, entry});
}

// Admitted nodes can form a majority without the older ones, and would then deny the topics that they lack.
// A directory that is full, or rejects a record, cannot do better by waiting.
bool RegisterChanges::advance_directory_check(Time now) {
  const auto is_admitted = [&](const auto& entry) {
    return entry.first != peer_.self.id && entry.second.is_storage_node() && entry.second.seniority > 0;
  };
  if (std::ranges::none_of(peer_.nodes.all(), is_admitted)) return true;
  const NodeEntry* oldest = nullptr;
  for (const auto& [id, node] : peer_.nodes.all())
    if (id != peer_.self.id && node.seniority > 0 && peer_.links.find(id) &&
        (!oldest || node.seniority < oldest->seniority))
      oldest = &node;
  change_->checks_directory = oldest != nullptr;
  return oldest && peer_.directory.exchanged() &&
         peer_.directory.check_against(now, peer_.links.find(oldest->id)->id, peer_.started, peer_.fx) !=
             DirectoryCheck::Result::open;
}

void RegisterChanges::on(Time now, const LinkInfo& from, const wire::VoteReply& reply) {
  if (change_ && change_->round.token() == reply.token && change_->round.on_reply(now, from.peer, reply.vote))
    advance(now);
}

void RegisterChanges::sweep(Time now) {
  const std::uint64_t revision = peer_.nodes.revision() + peer_.directory.declarations_revision();
  if (!change_ && own_.is_listed() &&
      (std::exchange(looked_at_revision_, revision) != revision || now >= look_at_)) {
    look_at_ = never;
    if (is_oldest_up(now)) forget_one(now);
  }
  advance(now);
}

bool RegisterChanges::has_majority_without_self(Time now) const {
  return node_electorate(now, peer_, peer_.self.id).has_majority([&](const PeerId& id) {
    return id != peer_.self.id && !peer_.nodes.is_absent(id);
  });
}

bool RegisterChanges::delays_stop(Time now) {
  stop_by_ = std::min(stop_by_, now + stop_delay_max);
  if (now >= stop_by_ || peer_.self.role != NodeRole::storage || !own_.is_listed() ||
      has_majority_without_self(now))
    return false;
  if (!change_) forget_one(now);
  advance(now);
  return change_ || std::ranges::any_of(peer_.nodes.all(), [&](const auto& entry) {
           const NodeEntry& node = entry.second;
           return node.stores && node.seniority == 0 && node.up() && peer_.links.find(node.id);
         });
}

bool RegisterChanges::is_oldest_up(Time now) const {
  const NodeEntry* own = peer_.nodes.find(peer_.self.id);
  const auto acts = [&](const NodeEntry& node) {
    return node.stores && node.seniority > 0 && node.up() && !node.by_neighbour &&
           peer_.may_store(now, node.id, std::nullopt);
  };
  const auto rank = [&](const NodeEntry& node) {
    return std::tuple{!peer_.may_forget(now, node.id, *own), node.seniority, node.id};
  };
  return own && acts(*own) && std::ranges::none_of(peer_.nodes.all(), [&](const auto& entry) {
           const NodeEntry& other = entry.second;
           return acts(other) && rank(other) < rank(*own);
         });
}

// An orchestrator replaces hosts faster than replicas are given up. The stopped nodes would soon outnumber
// the others, so they are forgotten at once when one more of them would cost the majority.
Duration RegisterChanges::grace_of(const NodeEntry& node, bool is_majority_thin) const {
  if (!node.stores && (node.flags & wire::flag_storage) == 0 && node.runs.empty())
    return peer_.config.replication.succession.replace_after;
  if (!node.stores) return peer_.config.fleet.forget_others_after;
  if (is_majority_thin && node.phase == wire::NodePhase::stopped) return Duration{0};
  return peer_.config.replication.succession.replace_after;
}

void RegisterChanges::forget_one(Time now) {
  std::vector<const NodeEntry*> down;
  std::size_t storage_up = 0, storage_down = 0;
  for (const auto& [id, node] : peer_.nodes.all()) {
    if (node.down() && !peer_.links.find(id) && peer_.may_forget(now, peer_.self.id, node))
      down.push_back(&node);
    if (node.is_storage_node())
      ++(node.up() && node.phase == wire::NodePhase::running ? storage_up : storage_down);
  }
  const bool is_majority_thin = storage_up >= nodes_for_full_replication && storage_up <= storage_down + 1;
  for (const NodeEntry* node : down) {
    const bool has_begun = node->remark.verdict == wire::NodeVerdict::forgetting;
    const Time due = node->down_at + grace_of(*node, is_majority_thin);
    if (!has_begun && placer_.load_of(node->id) > 0) continue;
    if (!has_begun && now < due) {
      look_at_ = std::min(look_at_, due);
      continue;
    }
    if (!node->stores) return peer_.nodes.remark(now, *node, wire::NodeVerdict::forgotten);
    // The minority of a partition must not begin to forget the majority.
    if (!node_electorate(now, peer_, node->id).has_majority([&](const PeerId& id) {
          return !peer_.nodes.is_absent(id);
        }))
      continue;
    change_ = Change{node->id};
    return peer_.nodes.remark(now, *node, wire::NodeVerdict::forgetting);
  }
}

}  // namespace boato
