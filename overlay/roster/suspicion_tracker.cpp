// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/suspicion_tracker.hpp"

#include "overlay/roster/leaf_verdict.hpp"
#include "overlay/roster/member_dial.hpp"
#include "overlay/roster/mutants.hpp"
#include "overlay/roster/roster_frames.hpp"

#include <vector>

namespace boato {

void SuspicionTracker::on_accusation(Time now, const AccusationRef& accusation, UpdateSource source,
                                     LinkId from, Effects& fx) {
  const MemberRecord* member = roster_.find(accusation->accused);
  if (!member || member->entry_version() != accusation->of) return;
  // An accuser that has since been removed still counts, so that a peer that missed the failure learns of it.
  const PeerId& accuser = accusation->accuser;
  if (accuser == member->id || (!roster_.find(accuser) && !roster_.find_gone(accuser))) return;
  const LinkInfo* link = ctx_.links.find(member->id);
  // A link to another run of a leaf says nothing against a verdict on this one.
  if (link && link->incarnation != member->incarnation && source == UpdateSource::broadcast &&
      is_verdict_on(*member, *accusation)) {
    roster_.suspect(accusation, now);
    return reaper_.mark_failed(member->id);
  }
  if (link && !BOATO_MUTANT(mutant::link_does_not_defer_accusation))
    defer(now, accusation, link->id, from, fx);
  else
    suspect_member(now, accusation, source, fx);
}

// A live link to the accused outweighs the accusation.
void SuspicionTracker::defer(Time now, const AccusationRef& accusation, LinkId to_accused, LinkId from,
                             Effects& fx) {
  if (!deferred_.add(now, accusation)) return;
  // The link is tested, because it proves nothing about the time since its last frame.
  ctx_.status.report(RosterChange::Kind::doubted, accusation->accused, to_accused);
  // The broadcast may miss the accused, so every member with a link to it forwards the accusation.
  if (to_accused != from) send_roster_statement(ctx_, to_accused, accusation->statement, fx);
}

void SuspicionTracker::suspect_member(Time now, const AccusationRef& accusation, UpdateSource source,
                                      Effects& fx) {
  const bool fresh = source == UpdateSource::broadcast;
  const Time gone_at = now + (fresh ? ctx_.config.gone_after : ctx_.config.gone_after_hearsay);
  if (roster_.suspect(accusation, gone_at)) fx.count(Counter::suspicions);
  // A known accusation still matters, because a page may have brought it before the broadcast.
  const Suspect* suspect = roster_.find_suspect(accusation->accused);
  if (!suspect) return;
  const bool enough = enough_accusers(*suspect);
  if (enough && fresh) return reaper_.mark_failed(accusation->accused);
  check_at_ = std::min(check_at_, suspect->gone_at);
  // Accusations from a page may be old. They need a timeout or a failed dial. Only a small roster dials.
  if (enough && suspect->entry->dialable && !ctx_.many_routers() && !ctx_.links.is_congested())
    fx.dial(dial_member(*suspect->entry));
}

void SuspicionTracker::apply_deferred(Time now, const PeerId& member, Effects& fx) {
  for (const AccusationRef& accusation : deferred_.release(member))
    on_accusation(now, accusation, UpdateSource::broadcast, LinkId{}, fx);
  reaper_.remove_failed(now, fx);
}

bool SuspicionTracker::confirmed(const PeerId& member) const {
  const Suspect* suspect = roster_.find_suspect(member);
  return suspect && enough_accusers(*suspect);
}

// A roster with few unsuspected routers cannot supply the configured number of accusers. One is the minimum.
// Leaves do not count, because they accuse nobody.
bool SuspicionTracker::enough_accusers(const Suspect& suspect) const {
  const MemberRecord& member = *suspect.entry;
  const auto is_verdict = [&](const Accusation* accusation) {
    return accusation && is_verdict_on(member, *accusation);
  };
  if (std::ranges::any_of(suspect.accusers.by, is_verdict)) return true;
  const std::size_t accusers = suspect.accusers.size();
  // The parent's ordinary accusation may mean only that the leaf is changing its parent.
  if (accusers == 1 && parent_named_by(member) == suspect.accusers.by[0]->accuser) return false;
  if (accusers >= ctx_.config.accusers) return true;
  const auto suspects = roster_.suspects();
  if (ctx_.routers() > suspects.size() + accusers) return false;
  const auto is_router = [&](const Suspect& other) { return !roster_.is_leaf(*other.entry); };
  return accusers >= ctx_.routers() - static_cast<std::size_t>(std::ranges::count_if(suspects, is_router));
}

bool SuspicionTracker::accused_by_self(const PeerId& member) const {
  const Suspect* suspect = roster_.find_suspect(member);
  return suspect && std::ranges::any_of(suspect->accusers.by, [&](const Accusation* accusation) {
           return accusation && accusation->accuser == ctx_.self.id;
         });
}

bool SuspicionTracker::redundant(const Accusation& accusation) const {
  const MemberRecord* member = roster_.find(accusation.accused);
  if (!member) return roster_.find_gone(accusation.accused) != nullptr;
  if (member->entry_version() != accusation.of) return member->entry_version() > accusation.of;
  const Suspect* suspect = roster_.find_suspect(accusation.accused);
  const std::size_t accusers =
      suspect ? suspect->accusers.size() : deferred_.count_against(accusation.accused, accusation.of);
  return accusers >= ctx_.config.accusers;
}

// A new link shows that the peer is alive.
void SuspicionTracker::on_link_up(const PeerId& peer) {
  roster_.clear_suspicion(peer);
  deferred_.discard(peer);
}

// After an orderly close the deferred accusations count at once. A live member has refuted them, so they
// refer to an outdated entry. After a broken link they wait for the result of a new dial, which a leaf does
// not get.
void SuspicionTracker::on_link_down(Time now, const PeerId& peer, CloseReason why, Effects& fx) {
  const MemberRecord* member = roster_.find(peer);
  const bool is_leaf = member && roster_.is_leaf(*member);
  if (is_leaf || (why != CloseReason::dead && why != CloseReason::cut)) apply_deferred(now, peer, fx);
}

// The process may have missed refutations during its pause, so all accused members get their time again.
void SuspicionTracker::on_process_paused(Time now) {
  const Time earliest = now + ctx_.config.gone_after;
  for (const Suspect& suspect : roster_.suspects()) roster_.put_off(suspect.entry->id, earliest, false);
  deferred_.postpone(earliest);
}

void SuspicionTracker::on_deadline(Time now, Effects& fx) {
  expire_deferred(now, fx);
  if (now >= check_at_) expire_suspects(now, fx);
}

// A link shows that a process is alive, but not that it is still a member: it may have left the topic during
// a partition. A member refutes an accusation that it receives over its link. A silent peer is removed.
void SuspicionTracker::expire_deferred(Time now, Effects& fx) {
  for (const PeerId& silent : deferred_.expire(now)) {
    // The accusations become the evidence in the tombstone.
    for (const AccusationRef& accusation : deferred_.release(silent)) roster_.suspect(accusation, now);
    reaper_.mark_failed(silent);
  }
  reaper_.remove_failed(now, fx);
}

// A suspect that times out gets a last check, because this peer may have missed its refutation: other members
// are asked for its entry. It is removed when that check times out too.
void SuspicionTracker::expire_suspects(Time now, Effects& fx) {
  if (BOATO_MUTANT(mutant::suspicion_never_expires)) {
    check_at_ = now + std::chrono::hours{1};
    return;
  }
  check_at_ = never;
  std::vector<PeerId> to_check;
  for (std::size_t i = roster_.suspects().size(); i-- > 0;) {
    const Suspect& suspect = roster_.suspects()[i];
    const PeerId member = suspect.entry->id;
    if (suspect.gone_at > now) {
      check_at_ = std::min(check_at_, suspect.gone_at);
    } else if (ctx_.linked(member)) {
      roster_.clear_suspicion(member);
    } else if (!suspect.asked) {
      to_check.push_back(member);
      begin_last_check(now, suspect, fx);
    } else {
      reaper_.mark_failed(member);
      scheduler_.compare_within(now, ctx_.config.digest_after_news);  // Others may not know of the failure.
    }
  }
  reaper_.remove_failed(now, fx);
  if (!to_check.empty()) request_entries(to_check, fx);
  // Thousands of suspects are not scanned again for each single deadline.
  if (roster_.suspects().size() > ctx_.config.refute_crowd)
    check_at_ = std::max(check_at_, now + ctx_.config.second_opinion / 2);
}

// An accuser repeats its accusation once. In a mass failure the first one is sent while most relays have
// failed unnoticed. It would otherwise travel by comparisons only, and each step waits gone_after_hearsay.
void SuspicionTracker::begin_last_check(Time now, const Suspect& suspect, Effects& fx) {
  for (const Accusation* accusation : suspect.accusers.by)
    if (accusation && accusation->accuser == ctx_.self.id && !ctx_.links.is_congested() &&
        !BOATO_MUTANT(mutant::lone_accusation_not_repeated))
      disseminator_.repeat(now, AccusationRef{ctx_.records, accusation}, fx);
  const Time until = now + ctx_.config.second_opinion;
  roster_.put_off(suspect.entry->id, until, true);
  check_at_ = std::min(check_at_, until);
}

// Asks a few random linked members for their entries of the suspects.
void SuspicionTracker::request_entries(std::span<const PeerId> suspects, Effects& fx) {
  std::vector<LinkId> witnesses;
  for (const LinkInfo& link : ctx_.links.all())
    if (ctx_.routes(link.peer) && !roster_.suspected(link.peer)) witnesses.push_back(link.id);
  ctx_.rng.shuffle(std::span{witnesses});
  if (witnesses.size() > ctx_.config.second_opinions) witnesses.resize(ctx_.config.second_opinions);
  wire::RosterWant want{ctx_.tag, {}};
  const auto send = [&] {
    for (const LinkId link : witnesses) fx.send(link, Flow::control, want);
    want.places.clear();
  };
  for (const PeerId& suspect : suspects) {
    want.places.push_back(ring_place(suspect));
    if (want.places.full()) send();
  }
  if (!want.places.empty()) send();
}

void SuspicionTracker::check_invariants() const {
  if (!ctx_.status.active()) return;
  for (const Suspect& suspect : roster_.suspects()) BOATO_CHECK(!ctx_.linked(suspect.entry->id));
  BOATO_CHECK(roster_.suspects().empty() || check_at_ != never);
}

}  // namespace boato
