// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/fleet/fleet.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/multicast/repair/loss_judge.hpp"
#include "overlay/sequencer/order_voter.hpp"

#include <algorithm>

namespace boato {

void Fleet::restore(Time now, const SavedFleet& saved) {
  for (const auto& entry : saved.nodes) peer_.nodes.merge(now, entry);
  for (const auto& vote : saved.votes) voter_.restore(vote);
}

SavedFleet Fleet::saved() const {
  SavedFleet saved{{}, voter_.book().saved()};
  for (const auto& [id, node] : peer_.nodes.all()) node.append_statements(saved.nodes.emplace_back());
  if (const Bytes own = own_.unstored(); !own.empty()) saved.nodes.emplace_back(own.begin(), own.end());
  return saved;
}

std::uint64_t Fleet::revision() const {
  return peer_.directory.declarations_revision() + peer_.nodes.revision() + voter_.book().revision() +
         own_.revision();
}

void Fleet::on_stored(Time now, std::uint64_t revision) {
  stored_revision_ = revision;
  if (!own_.unstored().empty() && own_revision_ == own_.revision() && revision >= own_record_stored_at_)
    own_.on_stored(now);
}

void Fleet::start(Time now, bool has_seeds) {
  outages_.start(now);
  own_.start(now, has_seeds);
  if (peer_.self.role != NodeRole::program && own_.is_first_run()) watch_.enter_known_replicas(now);
}

void Fleet::on_link_up(Time now, const LinkUp& up, const LinkInfo& link) {
  gossip_.on_link_up(link);
  watch_.on_link_up(now, up);
  majority_.review(now);
  changes_.advance(now);
}

void Fleet::on_link_down(Time now, const LinkInfo& link, CloseReason why) {
  watch_.on_link_down(now, link.peer, why);
  if ((link.flags & wire::flag_guest) == 0 && (is_silence(why) || why == CloseReason::cut))
    majority_.on_break(now);
}

void Fleet::on_dial_failed(Time now, const DialWish& dial) {
  watch_.on_dial_failed(now, dial);
  first_contact_.on_dial_failed(dial);
}

void Fleet::on(Time now, const LinkInfo& from, const wire::NodeDigest& message) {
  gossip_.on(now, from, message);
  changes_.advance(now);
}

void Fleet::on(Time now, const LinkInfo& from, const wire::NodePush& message) {
  gossip_.on(now, from, message);
  if (message.ends_answer) changes_.advance(now);
  finish_step(now, from.id);
}

void Fleet::on(Time now, const LinkInfo& from, const wire::VoteRequest& message) {
  voter_.on(now, from, message);
  voter_.stamp_answers(revision());
  finish_step(now, from.id);
}

void Fleet::on(Time now, const LinkInfo& from, const wire::VoteReply& message) {
  if (!decider_.on(now, from, message) && !gossip_.strangers().on(now, from, message))
    changes_.on(now, from, message);
}

// The source has sent an older entry if the merge has changed this node's own, so it gets the result too.
void Fleet::finish_step(Time now, LinkId source) {
  first_contact_.update(now);
  if (peer_.self.is_leaf()) gossip_.fetch_if_wanted(now);
  if (changes_.awaits_directory()) changes_.advance(now);
  for (std::set<PeerId> changed; !(changed = peer_.nodes.take_changed()).empty(); source = {}) {
    const LinkInfo* link = peer_.links.find(source);
    const NodeEntry* sender = link ? peer_.nodes.find(link->peer) : nullptr;
    const bool informs_sender = sender && changed.contains(sender->id) && (sender->missed || !sender->up());
    if (!peer_.self.is_leaf()) gossip_.spread(changed, informs_sender ? LinkId{} : source);
    apply_changes(now, changed);
  }
  if (std::exchange(own_revision_, own_.revision()) != own_.revision()) own_record_stored_at_ = revision();
  voter_.send_answers(peer_.self.has_folder ? stored_revision_ : ~std::uint64_t{0});
}

void Fleet::apply_changes(Time now, const std::set<PeerId>& changed) {
  const Incarnation rank = peer_.rank;
  if (changed.contains(peer_.self.id) && own_.review(now)) {
    opener_.open_all(now);
    replicas_.distrust_store(now);
  }
  // The other voters ignore a voter whose incarnation is below one that they have seen.
  if (peer_.rank != rank)
    for (const auto& topic : topics_.all())
      if (topic->voter() && !topic->on_disk()) topics_.edit_voter(*topic)->distrust_journal(peer_.rank);
  bool has_other_nodes = false;
  for (const PeerId& id : changed) {
    const NodeEntry* node = peer_.nodes.find(id);
    const bool is_up = node && node->stores && node->up();
    has_other_nodes |= is_up ? storage_nodes_up_.insert(id).second : storage_nodes_up_.erase(id) > 0;
    has_other_nodes |= !node || node->gone();
    if (node && node->has_ended())
      for (const auto& topic : topics_.all()) topics_.edit(*topic).multicast.judge().holders().on_ended(id);
  }
  majority_.on_nodes_changed(now);
  changes_.advance(now);
  if (!has_other_nodes) return;
  rebalancer_.on_nodes_changed(now);
  peer_.directory.on_storage_nodes_changed(now);
  peer_.directory.set_nodes_absent(storage_nodes_up_.size() < peer_.nodes.storage_nodes());
  for (const auto& topic : topics_.all())
    if (topic->replication && !topic->is_channel()) topics_.edit(*topic).replication->wake(now);
}

void Fleet::sweep(Time now) {
  if (peer_.leaving) return;
  gossip_.sweep(now);
  first_contact_.sweep(now);
  outages_.sweep(now);
  if (peer_.self.is_leaf()) return survey_.expire(now);
  own_.sweep(now);
  const Journal& disk = replicas_.disk_journal();
  own_.set_store_usable(
      now, !disk.failed() && disk.waiting_since() > now - peer_.config.replication.succession.replace_after);
  if (own_.is_old_copy() && !replicas_.has_lost_copies()) own_.on_recovered(now);
  watch_.sweep(now);
  majority_.review(now);
  changes_.sweep(now);
  voter_.sweep(now);
  survey_.expire(now);
  rebalancer_.sweep(now);
  cleaner_.sweep(now);
}

void Fleet::on_deadline(Time now) {
  decider_.on_deadline(now);
  rebalancer_.on_deadline(now);
}

Time Fleet::next_deadline() const { return std::min(decider_.next_deadline(), rebalancer_.next_deadline()); }

}  // namespace boato
