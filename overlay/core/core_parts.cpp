// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/core_parts.hpp"

#include "overlay/core/access/read_guard.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/dispatch/joined_history.hpp"
#include "overlay/core/dispatch/older_peers.hpp"
#include "overlay/roster/roster_machine.hpp"

#include <algorithm>

namespace boato {

CoreParts::CoreParts(const CoreConfig& config, const Self& self, SlabPool& slabs, RecordPool& records,
                     Rng rng)
    : peer{config, self, slabs, records, rng}, addressee{self.id} {
  addressee.set_attributes(self.attributes);
}

// Each frame that has waited for access rules is a step of its own.
void CoreParts::finish_step(Time now) {
  pass_on_changes(now);
  while (router.route_gated(now)) pass_on_changes(now);
}

void CoreParts::pass_on_changes(Time now) {
  last_step_ = now;
  peer.update_isolation(now);
  do {
    router.route_loopback(now);
    fleet.finish_step(now);
  } while (peer.fx.speaks_to_self());
  if (peer.membership.take_active_changed()) {
    if (peer.self.is_leaf()) uplink.on_active_changed(now);
    peer.directory.on_active(now, peer.active_links(), peer.fx);
    leases.on_active_changed(now);
    fleet.outages().on_neighbours_changed(now);
  }
  router.key_exchange().finish_step(now);
  names.finish_step(now);
  record_feed.finish_step(now);
  follower.apply_changes(now);
  rosters.follow_grants(now);
  outbox.finish_step(now);
  sponsor.finish_step(now);
  if (peer.self.is_leaf()) uplink.finish_step(now);
  access.finish_step(now);
  links.report_deaths(now);
  links.pace_dials(now);
}

void CoreParts::prepare_effects() {
  if (sequencers.has_work()) {
    sequencers.run(last_step_);
    finish_step(last_step_);
  }
  // The relays take the frames of relayed links, so all other work on frames comes first.
  for (;;) {
    access.gate().hold_sends(last_step_);
    access.finish_step(last_step_);
    digests.collect(last_step_, peer.fx);
    peer.casts.tell_with_other_frames(peer.fx);
    access.guard().withhold(last_step_);
    withhold_unreadable(last_step_, peer, topics);
    withhold_from_older_peers(peer);
    join_history_frames(peer);
    if (!relays.carry_out(last_step_)) break;
    apply_link_events(last_step_);
  }
  access.ban_forgers(last_step_);
  links.emit_granted_dials();
  storage.flush_disk(last_step_);
}

bool CoreParts::has_effects() const {
  return !peer.fx.empty() || links.has_granted_dials() || storage.pending() || topics.sequencers_due() ||
         relays.has_work() || access.gate().has_ready_sends();
}

void CoreParts::apply_link_events(Time now) {
  while (const auto event = relays.next_event(now)) {
    if (const auto* arrived = std::get_if<FrameArrived>(&*event))
      router.on_frame(now, arrived->link, as_frame(*arrived));
    else if (const auto* up = std::get_if<LinkUp>(&*event))
      add_link(now, *up);
    else if (const auto* down = std::get_if<LinkDown>(&*event))
      remove_link(now, down->link, down->why);
    else if (const auto* backlog = std::get_if<BacklogChanged>(&*event))
      links.on_backlog(now, backlog->link, backlog->backlog);
    else
      fail_dial(now, *std::get<DialFailed>(*event).dial);
    finish_step(now);
  }
  finish_step(now);
}

void CoreParts::add_link(Time now, const LinkUp& up) {
  if (const CloseReason why = access.admit(now, up); why != CloseReason::none) {
    links.refuse(now, up, why);
    return finish_step(now);
  }
  identities.before_link_up(now, up);
  const LinkInfo* old = peer.links.find(up.peer);
  const auto replaced = old && old->leads_to_leaf() ? std::optional{*old} : std::nullopt;
  const auto link = links.on_link_up(now, up);
  if (!link) return;
  if (replaced) sponsor.on_link_down(now, *replaced, CloseReason::duplicate);
  access.on_link_up(now, *link);
  fleet.on_link_up(now, up, *link);
  introductions.on_link_up(*link);
  anti_entropy.on_link_up(*link);
  views.on_link_up(*link);
  router.key_exchange().on_link_up(*link);
  finish_step(now);
}

bool CoreParts::remove_link(Time now, LinkId link, CloseReason why) {
  const LinkInfo* ending = peer.links.find(link);
  if (!ending) return false;
  const LinkInfo ended = *ending;
  if (ended.leads_to_leaf()) sponsor.on_link_down(now, ended, why);
  digests.on_link_down(link, peer.fx);
  links.on_link_down(now, link, why);
  fleet.on_link_down(now, ended, why);
  return true;
}

void CoreParts::fail_dial(Time now, const DialWish& dial) {
  links.on_dial_failed(now, dial);
  direct.on_dial_failed(dial.peer);
  fleet.on_dial_failed(now, dial);
  names.stopped_nodes().on_dial_failed(now, dial);
}

Time CoreParts::next_deadline() const {
  return std::min({topics.next_deadline(), links.next_deadline(), peer.membership.next_deadline(),
                   peer.directory.next_deadline(), peer.reconciler.next_deadline(),
                   router.repairs().next_deadline(), peer.cache.next_deadline(), storage.next_deadline(),
                   relays.next_deadline(), fleet.next_deadline(), opener.next_deadline(),
                   digests.next_deadline(), missing_leaves.next_deadline()});
}

void CoreParts::on_deadline(Time now) {
  if (expected_deadline_ != never) links.congestion().on_timer(now, now - expected_deadline_);
  if (expected_deadline_ != never && now - expected_deadline_ >= peer.config.slept_least)
    for (const auto& topic : topics.all())
      if (topic->role.joined() && !topic->is_channel()) topics.edit(*topic).roster().on_process_paused(now);
  if (peer.membership.next_deadline() <= now) peer.membership.on_deadline(now, peer.fx);
  if (peer.directory.next_deadline() <= now) peer.directory.on_deadline(now, peer.active_links(), peer.fx);
  if (peer.cache.next_deadline() <= now) peer.cache.on_deadline(now, peer.fx);
  digests.on_deadline(now, peer.fx);
  storage.on_deadline(now);
  relays.on_deadline(now);
  links.reassign_overdue(now);
  links.release_stragglers(now);
  router.process_waiting_repairs(now);
  timers.run_due(now, router.repairs());
  opener.on_deadline(now);
  anti_entropy.on_deadline(now);
  fleet.on_deadline(now);
  missing_leaves.on_deadline(now);
  if (links.sweep_due(now)) {
    links.sweep(now);
    views.expire_requests(now);
    names.expire(now);
    leases.sweep(now);
    absences.sweep(now);
    router.causes().sweep(now);
    access.sweep(now);
    router.key_exchange().sweep(now);
    rosters.sweep_grants(now);
    fleet.sweep(now);
    if (peer.self.is_leaf())
      uplink.sweep(now);
    else
      sponsor.sweep(now);
    manager.stream_ends().fold_ended(peer.directory);
  }
  finish_step(now);
  topics.reschedule(now);
  expected_deadline_ = std::max(now, next_deadline());
}

void CoreParts::check_invariants() const {
  peer.membership.check_invariants();
  peer.directory.check_invariants();
  peer.dialer.check_invariants();
  relays.check_invariants();
  peer.cache.check_invariants();
  peer.casts.check_invariants();
  BOATO_CHECK(peer.holds.used <= peer.holds.bytes_max);
  topics.check_invariants();
}

}  // namespace boato
