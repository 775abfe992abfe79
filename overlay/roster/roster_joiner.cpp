// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/roster_joiner.hpp"

#include "overlay/roster/mutants.hpp"
#include "overlay/roster/roster_frames.hpp"
#include "overlay/roster/update_batch.hpp"

#include <algorithm>
#include <utility>

namespace boato {

void RosterJoiner::start(Time now, std::span<const Bytes> contacts, bool expects_contact, Effects& fx) {
  ctx_.status.become_joining();
  for (const Bytes statement : contacts)
    if (const RecordRef contact = parse_roster_contact(ctx_, now, statement)) contacts_.add(contact);
  expects_contact_ = expects_contact && contacts_.empty();
  if (contacts_.empty() && !expects_contact) {  // This peer is the topic's first member.
    ctx_.status.report(RosterChange::Kind::announce_contact, ctx_.self.id);
    return become_ready(now, LinkId{}, fx);
  }
  contacts_.shuffle();
  alone_at_ = now + (expects_contact_ ? ctx_.config.cohort_waits : ctx_.config.alone_after);
  alone_latest_ = now + ctx_.config.alone_latest;
  try_contacts(now, fx);
}

void RosterJoiner::skip(Time now, Effects& fx) {
  contacts_.clear();
  fetcher_.clear();
  requested_version_ = local_.version();
  if (ctx_.status.joining()) become_ready(now, LinkId{}, fx);
}

void RosterJoiner::leave(Time now, Effects& fx) {
  local_.leave(now, fx);
  contacts_.send_goodbye(local_.statement(), fx);
  contacts_.clear();
  fetcher_.clear();
  waiting_joiners_.clear();
  ctx_.status.become_left();
}

void RosterJoiner::on_contact(Time now, const RecordRef& contact, Effects& fx) {
  contacts_.add(contact);
  if (std::exchange(expects_contact_, false)) extend_wait(now);
  if (!welcomed()) try_contacts(now, fx);
}

// A peer of an earlier release gets no pattern entries. If it were welcomed before their issuers have
// replaced them, it would publish as if those were no receivers.
bool RosterJoiner::would_miss_members(const LinkInfo& joiner) const {
  return ctx_.roster.census().by_pattern > 0 && (joiner.flags & wire::flag_takes_patterns) == 0;
}

// A peer that is joining itself answers once it is ready. Two peers that ask each other would wait for each
// other, so they answer at once.
void RosterJoiner::on_join(const LinkInfo& from, bool is_of_cohort, Effects& fx) {
  if (would_miss_members(from) || !(ctx_.status.ready() || contacts_.asked(from.peer))) {
    if (waiting_joiners_.size() < ctx_.config.waiting_joins_max &&
        std::ranges::find(waiting_joiners_, from.id) == waiting_joiners_.end())
      waiting_joiners_.push_back(from.id);
  } else if (is_of_cohort) {
    send_welcome(from.id, cohort_.others_in(ctx_.roster), fx);
  } else {
    send_welcome(from.id, ctx_.roster.all(), fx);
  }
}

void RosterJoiner::welcome_waiting(Effects& fx) {
  if (!ctx_.status.ready()) return;
  std::erase_if(waiting_joiners_, [&](LinkId id) {
    const LinkInfo* link = ctx_.links.find(id);
    if (link && would_miss_members(*link)) return false;
    if (link) send_welcome(id, ctx_.roster.all(), fx);
    return true;
  });
}

void RosterJoiner::send_welcome(LinkId to, std::span<const RingMember> members, Effects& fx) {
  const Roster& roster = ctx_.roster;
  const PackedEntries page = pack_entries(ctx_.slabs, members);
  fx.send(to, Flow::repair, wire::RosterWelcome{ctx_.tag, roster.size(), roster.digest(), page.next_place},
          page.body);
}

void RosterJoiner::on_welcome(Time now, const LinkInfo& from, const wire::RosterWelcome& m,
                              std::size_t body_bytes, Effects& fx) {
  if (ctx_.status.ready()) {
    // This peer went on alone, or it knows another part of the members. A comparison merges both rosters.
    contacts_.clear();
    if (m.digest != ctx_.roster.digest()) send_roster_digest(ctx_, from.id, fx);
    return;
  }
  contacts_.on_welcome(from.peer);
  source_ = from.id;
  alone_at_ = never;
  fetcher_.fetch_for_join(now, from.id, m, body_bytes, fx);
  finish_if_fetched(now, fx);
}

void RosterJoiner::on_page(Time now, const LinkInfo& from, const wire::RosterPage& m, Effects& fx) {
  if (fetcher_.on_page(now, from.id, {m.lo, m.hi}, fx)) finish_if_fetched(now, fx);
  if (!seeking_welcome()) return;
  // A member that sends a page can admit this peer. The page is usually the answer to look_for_contact().
  const MemberRecord* sender = ctx_.roster.find(from.peer);
  if (sender && contacts_.add_first(*sender)) try_contacts(now, fx);
}

void RosterJoiner::on_link_up(Time now, const PeerId& peer, Effects& fx) {
  if (!contacts_.on_link_up(peer)) return;
  extend_wait(now);
  try_contacts(now, fx);
}

void RosterJoiner::on_link_down(Time now, const LinkInfo& link, CloseReason why, Effects& fx) {
  std::erase(waiting_joiners_, link.id);
  const bool request_lost = contacts_.on_link_down(link.peer);
  if (request_lost && (why == CloseReason::full || why == CloseReason::idle)) extend_wait(now);
  if (why == CloseReason::full && contacts_.contains(link.peer)) look_for_contact(now, fx);
  on_failover(now, fetcher_.on_link_down(now, link.id, fx), fx);
  try_contacts(now, fx);
}

void RosterJoiner::on_dial_failed(Time now, const PeerId& peer, Effects& fx) {
  if (contacts_.on_dial_failed(peer)) try_contacts(now, fx);
}

void RosterJoiner::on_deadline(Time now, Effects& fx) {
  on_failover(now, fetcher_.on_deadline(now, fx), fx);
  if (now >= alone_at_) become_ready(now, LinkId{}, fx);
  contacts_.on_deadline(now);
  try_contacts(now, fx);
}

Time RosterJoiner::next_deadline() const {
  return std::min({alone_at_, contacts_.next_deadline(), fetcher_.next_deadline()});
}

// No further contact is asked while the roster is being fetched.
void RosterJoiner::try_contacts(Time now, Effects& fx) {
  if (contacts_.advance(now, local_, !welcomed(), fx)) requested_version_ = local_.version();
}

// A contact is alive, although it may have no capacity at the moment. Thousands that join at once must not
// all go on alone.
void RosterJoiner::extend_wait(Time now) {
  if (alone_at_ != never)
    alone_at_ = std::max(alone_at_, std::min(alone_latest_, now + ctx_.config.alone_after));
}

// Eight contacts cannot admit thousands. When thousands join, however, any linked peer is likely a member.
// One is asked for its own entry, which it has only if it is a member.
void RosterJoiner::look_for_contact(Time now, Effects& fx) {
  if (!seeking_welcome() || ctx_.links.size() == 0) return;
  extend_wait(now);
  const LinkInfo& link = ctx_.links.all()[ctx_.rng.index(ctx_.links.size())];
  wire::RosterWant want{ctx_.tag, {}};
  want.places.push_back(ring_place(link.peer));
  fx.send(link.id, Flow::control, want);
}

// The join starts again when no member is left to fetch from.
void RosterJoiner::on_failover(Time now, RosterFetcher::Failover failover, Effects& fx) {
  if (failover.moved_to != LinkId{}) source_ = failover.moved_to;
  if (!failover.join_failed) return;
  source_ = LinkId{};
  contacts_.reset();
  alone_at_ = now + ctx_.config.alone_after;
  try_contacts(now, fx);
}

void RosterJoiner::finish_if_fetched(Time now, Effects& fx) {
  if (ctx_.status.joining() && welcomed() && !fetcher_.fetching_for_join()) become_ready(now, source_, fx);
}

void RosterJoiner::become_ready(Time now, LinkId welcomed_by, Effects& fx) {
  const bool alone = welcomed_by == LinkId{};
  ctx_.status.become_ready();
  ctx_.status.report(RosterChange::Kind::ready, ctx_.self.id, welcomed_by);
  alone_at_ = never;
  source_ = LinkId{};

  // If the topic has few contacts, the member that admitted this peer has listed it. This peer lists itself
  // if nobody admitted it, because its contacts may have restarted and be members no more. It also does so if
  // most contacts are unreachable. Contacts that are only busy are better contacts than this peer.
  if ((alone && (!contacts_.empty() || expects_contact_)) || contacts_.mostly_unreachable())
    ctx_.status.report(RosterChange::Kind::announce_contact, ctx_.self.id);

  // Two peers that restarted together may have admitted each other and know nobody else. The contacts that
  // neither of them knows are therefore asked as well.
  if (!alone) contacts_.retry_non_members(now);
  if (!alone && BOATO_MUTANT(mutant::joiner_drops_unknown_contacts)) contacts_.clear();

  // The contact has announced the entry of the join request, which may be outdated. Members that come to a
  // peer without others get its entry by their welcome or a comparison.
  if (local_.version() != requested_version_ && ctx_.roster.size() > 1) local_.announce(now, fx);
  scheduler_.on_ready(now, !alone);
  reaper_.on_ready(now);
  welcome_waiting(fx);
}

void RosterJoiner::check_invariants() const {
  contacts_.check_invariants();
  if (ctx_.status.joining()) BOATO_CHECK(next_deadline() != never && (alone_at_ == never) == welcomed());
}

}  // namespace boato
