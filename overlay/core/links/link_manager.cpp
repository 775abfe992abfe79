// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/links/link_manager.hpp"

#include "overlay/core/base/address_evidence.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/links/relay_driver.hpp"
#include "overlay/multicast/repair/loss_judge.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/roster/roster_machine.hpp"
#include "overlay/sequencer/order_voter.hpp"
#include "overlay/wire/site.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

constexpr Duration simultaneous_dial_window = std::chrono::seconds{5};
constexpr Duration given_up_after = std::chrono::seconds{30};
constexpr Duration proven_alive_for = std::chrono::seconds{1};

// Both ends of two parallel links must keep the same one. The newer incarnation wins. A direct link
// wins over a relayed one, unless it is silent. Of two simultaneous
// dials, the one from the smaller key wins. Otherwise the older link is presumed half-open.
bool new_link_wins(const LinkInfo& old, const LinkUp& up, const PeerId& self, Time now) {
  if (old.incarnation != up.incarnation) return old.incarnation < up.incarnation;
  if ((old.relays == 0) != (up.relays == 0)) return up.relays == 0 || now - old.last_heard > proven_alive_for;
  const bool simultaneous = old.dialed != up.dialed && now - old.since < simultaneous_dial_window;
  return !simultaneous || up.dialed == (self < up.peer);
}

// Peers that were given up are probed for hours, in case they are only behind a partition.
SearchEffort search_effort(Time now, const DialWish& dial, const Membership& membership,
                           const TopicTable& topics) {
  if (dial.is_likely_alive) return SearchEffort::thorough;
  bool given_up = membership.dial_failures().failing_for(now, dial.peer) >= given_up_after ||
                  std::ranges::count(membership.lost_peers(), dial.peer, &KnownPeer::id) > 0;
  for (const auto& topic : topics.all()) {
    const Roster& roster = topic->members();
    if (roster.find(dial.peer)) return SearchEffort::thorough;
    given_up = given_up || roster.find_gone(dial.peer) != nullptr;
  }
  if (given_up) return SearchEffort::probe;
  return dial.relayable ? SearchEffort::thorough : SearchEffort::normal;
}

// A seed carries the first circuits of every newcomer. Near its link limit it gives up the oldest carriers,
// or it would turn all further newcomers away. Hosts have the same limit for direct and relayed links.
std::size_t links_to_shed(std::size_t links, const RelayConfig& config) {
  return links - std::min(links, config.relayed_links_max - config.relayed_links_max / 16);
}

}  // namespace

std::optional<LinkInfo> LinkManager::on_link_up(Time now, const LinkUp& up) {
  Effects& fx = peer_.fx;
  if (up.peer == peer_.self.id) {
    fx.close(up.link, CloseReason::self);
    return std::nullopt;
  }
  if (const LinkInfo* old = peer_.links.find(up.peer)) {
    fx.count(Counter::links_duplicate);
    if (!new_link_wins(*old, up, peer_.self.id, now)) {
      fx.close(up.link, CloseReason::duplicate);
      return std::nullopt;
    }
    const LinkInfo loser = *old;
    fx.close(loser.id, CloseReason::duplicate);
    remove_link(now, loser, CloseReason::duplicate);
  }
  fx.count(Counter::links_up);
  LinkInfo& added = peer_.links.add(up, now);
  peer_.reach.note_link_up(added);
  added.site = wire::site_of(up.attributes);
  added.other_site = added.site != wire::site_of(peer_.self.attributes);
  added.punched = up.punched;
  if (peer_.self.is_leaf() || added.leads_to_leaf())
    added.keep_alive = peer_.config.membership.leaf_keep_alive;
  if (peer_.self.is_leaf() && (up.flags & wire::flag_serves_leaves) != 0)
    fx.send(up.link, Flow::control,
            wire::LeafHello{static_cast<std::uint32_t>(added.keep_alive / std::chrono::milliseconds{1})});
  added.congested = congestion_.affects(now, added);
  const LinkInfo link = added;
  peer_.casts.on_link_up(link.id, up.interleaves);
  peer_.dialer.on_link_up(now, link);
  relays_.on_link_up(now, link);
  peer_.membership.on_link_up(now, link, fx);
  for (const auto& topic : topics_.all()) report_link_up(now, topics_.edit(*topic), link);
  return link;
}

void LinkManager::refuse(Time now, const LinkUp& up, CloseReason why) {
  peer_.fx.close(up.link, why);
  peer_.fx.drop(DropReason::not_allowed, {}, up.peer);
  if (peer_.links.find(up.peer)) return;
  const LinkInfo link = peer_.links.add(up, now);
  peer_.dialer.on_link_up(now, link);
  relays_.on_link_up(now, link);
  peer_.links.remove(link.id);
  relays_.on_link_down(now, link, why);
  if (up.dialed) on_dial_failed(now, {up.peer, up.addresses});
  peer_.dialer.on_link_down(now, link, why);
}

void LinkManager::report_link_up(Time now, TopicState& topic, const LinkInfo& link) {
  if (topic.role.joined()) {
    if (!topic.is_channel()) topic.roster().on_link_up(now, link, peer_.fx);
    topic.multicast.on_link_up(now, link, peer_.fx);
    rosters_.apply_roster_changes(now, topic);
  }
  if (topic.role.outside()) rosters_.find_entry(now, topic);
  if (topic.replication) topic.replication->on_link_up(now, link.peer);
  if (topic.history_server && topic.history_server->transfer)
    topic.history_server->transfer->on_link_up(now, link.peer);
  if (topic.replica()) {
    topic.replication->holder->on_link_up(link);
    topic.replication->holder->tell(peer_.fx);
  }
  topic.readers.on_link_up(now);
  if (TotalOrder* total = topic.delivery.total();
      total && topic.replication && topic.replication->set.has(link.peer))
    total->on_voter_linked(now);
  if (OrderVoter* voter = topic.voter()) voter->on_link_up(now, link);
  topics_.schedule_sequencer(topic);
}

bool LinkManager::on_link_down(Time now, LinkId id, CloseReason why) {
  const LinkInfo* link = peer_.links.find(id);
  if (!link) return false;
  const LinkInfo gone = *link;
  remove_link(now, gone, peer_.membership.local_close_reason(id, why));
  return true;
}

void LinkManager::remove_link(Time now, const LinkInfo& link, CloseReason why) {
  peer_.fx.count(Counter::links_down);
  peer_.links.remove(link.id);
  stragglers_.on_link_down(link.id);
  topic_uses_.on_link_down(link.id);
  std::vector<Duty> duties;
  peer_.casts.on_link_down(link.id, duties);
  peer_.dialer.on_link_down(now, link, why);
  relays_.on_link_down(now, link, why);
  peer_.note_link_down(now, link, why);
  if (is_silence(why)) absences_.on_silent(now, link.peer, AbsenceWatch::Silence::of_link);
  peer_.membership.on_link_down(now, link, why, peer_.fx);
  for (const auto& topic : topics_.all()) report_link_down(now, topics_.edit(*topic), link, why);
  reassign(now, duties);
  for (const auto& open : topics_.all()) {
    TopicState& topic = topics_.edit(*open);
    rosters_.apply_mesh_changes(now, topic);
    rosters_.apply_roster_changes(now, topic);
    if (topic.role.outside()) rosters_.find_entry(now, topic);
  }
}

void LinkManager::report_link_down(Time now, TopicState& topic, const LinkInfo& link, CloseReason why) {
  topic.multicast.on_link_down(now, link.id);
  if (topic.replica()) topic.replication->holder->on_link_down(link.id);
  if (topic.replication) topic.replication->on_link_down(now, link.peer);
  if (topic.history_server) topic.history_server->teller.on_link_down(link.id);
  topic.readers.on_link_down(now, link);
  if (topic.role.joined() && !topic.is_channel()) topic.roster().on_link_down(now, link, why, peer_.fx);
  if (OrderVoter* voter = topic.voter()) voter->on_link_down(now, link.peer);
  topics_.schedule_sequencer(topic);
}

void LinkManager::on_dial_failed(Time now, const DialWish& failed) {
  DialWish dial = failed;
  dial.vacant = proves_vacancy(peer_, failed);
  peer_.fx.count(Counter::dials_failed);
  peer_.dialer.on_result(now, dial, false);
  peer_.membership.on_dial_failed(now, dial, peer_.fx);
  if (dial.peer == PeerId{}) return;
  if (!dial.vacant) absences_.on_silent(now, dial.peer, AbsenceWatch::Silence::of_dial);
  for (const auto& open : topics_.all()) {
    TopicState& topic = topics_.edit(*open);
    if (topic.replication) topic.replication->links.on_dial_failed(now, dial);
    if (!topic.role.joined()) continue;
    if (!topic.is_channel() && is_evidence(now, dial))
      topic.roster().on_dial_failed(now, dial.peer, peer_.fx);
    if (dial.vacant) topic.multicast.judge().holders().on_ended(dial.peer);
    topic.multicast.on_dial_failed(now, dial.peer, peer_.fx);
    rosters_.apply_roster_changes(now, topic);
  }
}

void LinkManager::on_backlog(Time now, LinkId id, const LinkBacklog& backlog) {
  LinkInfo* link = peer_.links.edit(id);
  if (!link) return;
  const std::size_t limit = peer_.config.multicast.link_lagging_bytes;
  link->backlog = backlog.refused ? std::max(backlog.bytes, limit + 1) : backlog.bytes;
  link->repair_backlog = backlog.of_repair;
  if (!link->lagging && link->backlog > limit) {
    link->lagging = true;
    peer_.fx.count(Counter::lagging);
  } else if (link->lagging && link->backlog < limit / 2) {
    link->lagging = false;
    peer_.casts.on_lag_ended(id);
    for (const auto& topic : topics_.all()) topics_.edit(*topic).multicast.on_lag_ended(now, id, peer_.fx);
  }
  stragglers_.on_backlog(now, *link);
}

void LinkManager::report_deaths(Time now) {
  if (peer_.membership.deaths().empty()) return;
  for (const PeerId& dead : peer_.membership.deaths())
    for (const auto& open : topics_.all()) {
      if (!open->role.joined() || open->is_channel()) continue;
      TopicState& topic = topics_.edit(*open);
      topic.roster().on_unreachable(now, dead, peer_.fx);
      rosters_.apply_roster_changes(now, topic);
    }
  peer_.membership.clear_deaths();
}

void LinkManager::reassign(Time now, Duty& duty) {
  TopicState* topic = topics_.edit(duty.topic);
  if (!topic) return;
  topic->multicast.reroute(now, std::move(duty), peer_.fx);
}

void LinkManager::reassign(Time now, std::vector<Duty>& duties) {
  for (Duty& duty : duties) reassign(now, duty);
}

void LinkManager::reassign_declined(Time now, std::vector<Duty>& duties) {
  reassign(now, duties);
  for (const Duty& duty : duties)
    if (TopicState* topic = topics_.edit(duty.topic)) rosters_.give_up_entry(now, *topic);
}

void LinkManager::reassign_overdue(Time now) {
  if (peer_.casts.next_deadline() > now) return;
  peer_.casts.on_deadline(now, peer_.links, peer_.fx, overdue_);
  for (Overdue& overdue : overdue_) {
    peer_.membership.suspect_link(overdue.link);  // the next keep-alive may be seconds away
    const LinkInfo* child = peer_.links.find(overdue.link);
    if (TopicState* topic = child ? topics_.edit(overdue.duty.topic) : nullptr)
      topic->multicast.remind(*child, overdue.duty, peer_.fx);
    reassign(now, overdue.duty);
  }
  overdue_.clear();
}

void LinkManager::pace_dials(Time now) {
  peer_.dialer.set_congested(congestion_.affects_all(now));
  peer_.dialer.set_mass_death(peer_.membership.mass_failure(now));
  if (!peer_.fx.dials().empty()) {
    requested_.swap(peer_.fx.dials());
    for (const DialWish& dial : requested_)
      if (!dial.addresses.empty() || relays_.may_reach(dial)) peer_.dialer.on_wish(now, dial);
    requested_.clear();
  }
  if (peer_.leaving) return;
  while (auto dial = peer_.dialer.take(now)) {
    peer_.fx.count(Counter::dials);
    relays_.dial(now, *dial);
  }
  while (const DialWish* dial = relays_.next_search())
    relays_.search(now, dial->peer,
                   congestion_.affects_all(now) && !dial->addresses.empty()
                       ? SearchEffort::probe
                       : search_effort(now, *dial, peer_.membership, topics_));
  relays_.take_direct_dials(granted_);
}

void LinkManager::emit_granted_dials() {
  peer_.fx.dials().swap(granted_);
  granted_.clear();
}

Time LinkManager::next_deadline() const {
  return std::min({next_sweep_, peer_.leaving ? never : peer_.dialer.next_deadline(),
                   peer_.casts.next_deadline(), stragglers_.next_deadline()});
}

// Tells the failure detector which links the topics use, and closes links that have been unused for a while.
void LinkManager::sweep(Time now) {
  next_sweep_ = now + peer_.rng.jitter(peer_.config.sweep_every);
  rosters_.announce_pending_attributes(now);
  relays_.sweep(now);
  congestion_.review(now);
  uses_.clear();
  std::vector<LinkId> transit;  // carriers without another use here, oldest first
  const std::vector<const TopicState*> edited = topics_.edited_since(swept_edits_);
  for (const LinkInfo& link : peer_.links.all()) {
    if (link.leads_to_leaf() && !peer_.self.is_leaf()) continue;  // A leaf closes its own links.
    auto [used, watched] = topic_uses_.of(link, edited);
    if (!used && !peer_.membership.uses(link.id) && relays_.relays_for_others_only(link.id))
      transit.push_back(link.id);
    if (relays_.uses(link)) used = watched = true;
    peer_.membership.set_busy(link.id, used, watched);
    const bool needed =
        used || peer_.membership.uses(link.id) || link.backlog > 0 || peer_.casts.open(link.id);
    uses_.push_back({link.id, link.since, link.last_work, needed, peer_.membership.used_by_peer(link.id)});
  }
  if (!peer_.leaving) {
    const std::vector<LinkId> spare = spare_links(now, peer_.config.links, uses_);
    for (const LinkId link : spare) peer_.fx.close(link, CloseReason::idle);
    transit.resize(std::min(transit.size(), links_to_shed(uses_.size() - spare.size(), peer_.config.relay)));
    for (const LinkId link : transit) peer_.fx.close(link, CloseReason::full);
  }
  for (const TopicState* topic : edited)  // This edit keeps such a topic in the next sweep.
    if (topic->role.outside()) rosters_.find_entry(now, topics_.edit(*topic));
}

}  // namespace boato
