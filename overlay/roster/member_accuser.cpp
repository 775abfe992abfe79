// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/member_accuser.hpp"

#include "overlay/roster/leaf_verdict.hpp"
#include "overlay/roster/member_dial.hpp"
#include "overlay/roster/mutants.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <span>

namespace boato {
namespace {

// A restarted leaf lacks the records of its former topics, so it cannot say farewell in them.
bool is_shown_alive(const RosterContext& ctx, const PeerId& peer) {
  const LinkInfo* link = ctx.links.find(peer);
  const MemberRecord* member = ctx.roster.find(peer);
  return link && !(member && ctx.roster.is_leaf(*member) && member->incarnation != link->incarnation);
}

}  // namespace

// The accusation waits for a random time. Most members then hear enough accusers and stay silent.
void MemberAccuser::on_unreachable(Time now, const PeerId& peer, Effects& fx) {
  if (peer == ctx_.self.id || is_shown_alive(ctx_, peer)) return;
  if (!ctx_.linked(peer)) suspicions_.apply_deferred(now, peer, fx);
  if (!ctx_.roster.find(peer) || pending_.size() >= ctx_.config.accusations_max) return;
  if (std::ranges::find(pending_, peer, &Pending::accused) != pending_.end()) return;
  pending_.push_back({peer, now + ctx_.random_delay(ctx_.config.accuse_within)});
}

// No other member will accuse the leaf, so there is no random wait. The rate limit protects other parents'
// members, and an entry that names this parent is useless without the link.
void MemberAccuser::on_leaf_lost(Time now, const PeerId& leaf, Effects& fx) {
  const MemberRecord* member = ctx_.roster.find(leaf);
  if (!member || parent_named_by(*member) != ctx_.self.id || is_shown_alive(ctx_, leaf)) return;
  accuse(now, *member, true, fx);
  reaper_.remove_failed(now, fx);
}

void MemberAccuser::on_dial_failed(Time now, const PeerId& peer, Effects& fx) {
  check_ring_neighbour(now, peer, fx);
  // In a small roster, SuspicionTracker dials a suspect whose accusations came in pages.
  if (suspicions_.confirmed(peer) && !ctx_.many_routers()) on_unreachable(now, peer, fx);
}

// A ring neighbour is unreachable after two failed dials, because one failure may be a restart. In a mass
// failure, long runs of failed members lie between two survivors. One failed dial is enough then, and several
// neighbours on that side are dialled at once. Each gets its own accusation, and a frame holds 64 of them.
void MemberAccuser::check_ring_neighbour(Time now, const PeerId& peer, Effects& fx) {
  const bool mass = mass_failure(now);
  std::array<const MemberRecord*, RosterConfig::tested_max> buffer;
  const auto slots = std::span{buffer}.first(mass ? ctx_.config.tested_in_mass_death : 1);
  for (const Side side : {Side::before, Side::after}) {
    const auto neighbours = slots.first(ctx_.roster.nearest(ctx_.self.id, side, slots));
    if (std::ranges::none_of(neighbours, [&](const MemberRecord* m) { return m->id == peer; })) continue;
    if (mass) {
      on_unreachable(now, peer, fx);
      for (const MemberRecord* m : neighbours)
        if (m->id != peer && !ctx_.linked(m->id)) fx.dial(dial_member(*m));
    } else if (std::ranges::find(failed_once_, peer) != failed_once_.end()) {
      on_unreachable(now, peer, fx);
    } else {
      failed_once_ = {peer, failed_once_[0]};
    }
    return;
  }
}

// Counts the suspects and the members that were recently removed as failed.
bool MemberAccuser::mass_failure(Time now) const {
  if (BOATO_MUTANT(mutant::mass_failure_not_detected)) return false;
  const Roster& roster = ctx_.roster;
  const RosterConfig& config = ctx_.config;
  const std::size_t usual = std::max(config.mass_death_least, roster.size() / config.mass_death_share);
  std::size_t failed = roster.suspects().size();
  for (std::size_t i = roster.gone().size(); failed <= usual && i-- > 0;) {
    const Gone& gone = roster.gone()[i];
    failed += gone.accusers.size() > 0 && gone.since + config.mass_death_within > now ? 1 : 0;
  }
  return failed > usual;
}

void MemberAccuser::on_link_up(const PeerId& peer) { std::ranges::replace(failed_once_, peer, PeerId{}); }

// What the process observed before its pause may be outdated, so the pending accusations wait.
void MemberAccuser::on_process_paused(Time now) {
  for (Pending& p : pending_) p.due = std::max(p.due, now + ctx_.config.refute_within);
}

// The rate limit keeps an isolated peer from accusing many healthy members. The limit is higher in a mass
// failure: when others report many failures too, this peer is not the isolated one.
void MemberAccuser::on_deadline(Time now, Effects& fx) {
  if (next_deadline() > now) return;
  const RosterConfig& config = ctx_.config;
  const std::size_t limit = mass_failure(now) ? config.accuse_burst_mass_death : config.accuse_burst;
  std::erase_if(recent_, [&](Time at) { return at + config.accuse_window <= now; });
  for (auto p = pending_.begin(); p != pending_.end();) {
    if (p->due > now)
      ++p;
    else if (resolve(now, p->accused, limit, fx))
      p = pending_.erase(p);
    else
      (p++)->due = recent_.front() + config.accuse_window;
  }
  reaper_.remove_failed(now, fx);
}

bool MemberAccuser::resolve(Time now, const PeerId& accused, std::size_t limit, Effects& fx) {
  const MemberRecord* member = ctx_.roster.find(accused);
  if (!member || is_shown_alive(ctx_, accused)) return true;
  if (suspicions_.confirmed(accused)) {
    // This peer's own failed dial confirms the accusations that it learnt of late.
    reaper_.mark_failed(accused);
    return true;
  }
  if (suspicions_.accused_by_self(accused)) return true;
  if (recent_.size() >= limit) return ctx_.links.is_congested() || ctx_.links.size() == 0;
  recent_.push_back(now);
  accuse(now, *member, false, fx);
  return true;
}

void MemberAccuser::accuse(Time now, const MemberRecord& member, bool is_verdict, Effects& fx) {
  const Self& self = ctx_.self;
  version_ = std::max(version_ + 1, static_cast<std::uint64_t>(now.time_since_epoch().count()));
  std::array<std::byte, 256> body;
  const wire::Suspicion suspicion{ctx_.topic, member.id, member.incarnation, member.version};
  const auto size = is_verdict ? wire::encode_record(wire::LeafVerdict{suspicion}, body)
                               : wire::encode_record(suspicion, body);
  BOATO_CHECK(size.has_value());
  std::array<std::byte, wire::statement_bytes_max> buffer;
  const Bytes statement = wire::sign_statement(
      *self.crypto, self.network, self.id, *self.secret,
      {wire::StatementType::suspicion, self.incarnation, version_, Bytes{body}.first(*size)}, buffer);
  const AccusationRef accusation = ctx_.records.take_own(now, statement).accusation;
  if (!accusation) return;
  disseminator_.enqueue(now, accusation, fx);
  suspicions_.on_accusation(now, accusation, UpdateSource::broadcast, LinkId{}, fx);
}

Time MemberAccuser::next_deadline() const {
  Time at = never;
  for (const Pending& p : pending_) at = std::min(at, p.due);
  return at;
}

void MemberAccuser::check_invariants() const {
  BOATO_CHECK(pending_.size() <= ctx_.config.accusations_max);
  BOATO_CHECK(recent_.size() <= ctx_.config.accuse_burst_mass_death);
}

}  // namespace boato
