// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/roster_machine.hpp"

#include "overlay/roster/roster_broadcast.hpp"
#include "overlay/roster/roster_comparer.hpp"
#include "overlay/roster/roster_frames.hpp"
#include "overlay/roster/update_receiver.hpp"

#include <algorithm>

namespace boato {

RosterMachine::RosterMachine(const RosterConfig& config, const TopicId& topic, const Self& self,
                             RecordPool& records, SlabPool& slabs, const LinkTable& links, Rng rng,
                             std::string_view name)
    : rng_{rng}, roster_{records, config}, ctx_{config,  topic, tag_of(topic), self,    links, roster_,
                                                records, slabs, rng_,          status_, name} {
  BOATO_CHECK(config.accusers <= Accusers{}.by.size() && config.k >= 2 && config.k <= parts_max);
  roster_.set_owner(self.id);
  status_.set_sponsor(self.is_leaf());
}

UpdateReceiver RosterMachine::receiver() {
  return {ctx_, roster_, batch_, disseminator_, local_, scheduler_, refuter_, reaper_, suspicions_};
}

void RosterMachine::start(Time now, const OwnEntry& own, std::span<const Bytes> contacts, Effects& fx) {
  BOATO_CHECK(status_.idle());
  local_.set(now, own);
  if (!has_sponsor()) return joiner_.start(now, contacts, false, fx);
  status_.become_joining();
}

void RosterMachine::start_by_pattern(Time now, std::span<const RecordRef> cohort,
                                     std::span<const Bytes> contacts, Effects& fx) {
  BOATO_CHECK(status_.idle() && !has_sponsor());
  local_.use_pattern_entry(now, cohort.front());
  cohort_.set(cohort);
  const auto rank = [&](const RecordRef& entry) {
    return std::pair{!fit_to_relay_updates(roster_, *entry), entry->id};
  };
  joiner_.start(now, contacts, std::ranges::min_element(cohort, {}, rank) != cohort.begin(), fx);
}

void RosterMachine::add_cohort(Time now, std::span<const RecordRef> cohort) {
  roster_.merge(now, cohort, [&](const MemberRecord& entry, Merge result) {
    if (result == Merge::added) status_.report(RosterChange::Kind::joined, entry.id);
  });
}

Bytes RosterMachine::sign_for_parent(Time now) {
  view_.restart();
  local_.renew(now);
  return local_.statement();
}

void RosterMachine::on(Time now, const LinkInfo& from, const wire::LeafRoster& m, Bytes body, Effects& fx) {
  view_.note_entries(m, body);
  if (!merge_entry(now, from, body, fx)) return;
  view_.remove_failed(now, m);
  if (m.answer != wire::LeafAnswer::last_page || !status_.joining()) return;
  status_.become_ready();
  status_.report(RosterChange::Kind::ready, ctx_.self.id, from.id);
}

void RosterMachine::go_on_without_parent() {
  status_.become_ready();
  status_.report(RosterChange::Kind::ready, ctx_.self.id);
}

void RosterMachine::end_sponsorship(Time now, const OwnEntry& own, std::span<const Bytes> contacts,
                                    Effects& fx) {
  status_.set_sponsor(false);
  local_.set(now, own);
  joiner_.start(now, contacts, false, fx);
}

void RosterMachine::update_entry(Time now, const OwnEntry& own, Effects& fx) {
  BOATO_CHECK(status_.active());
  local_.set(now, own);
  local_.announce(now, fx);
}

Bytes RosterMachine::leave(Time now, Effects& fx) {
  if (status_.active()) {
    joiner_.leave(now, fx);
    accuser_.clear();
    deferred_.clear();
  }
  return local_.statement();
}

void RosterMachine::on(Time now, const LinkInfo& from, const wire::RosterJoin&, Bytes body, Effects& fx) {
  if (gossips() && receiver().on_join(now, from, body, false, fx)) joiner_.on_join(from, false, fx);
}

void RosterMachine::on(Time now, const LinkInfo& from, const wire::CohortJoin& m, Bytes body, Effects& fx) {
  if (!gossips()) return;
  const bool is_of_cohort = cohort_.admits(m.cohort);
  const auto knows_newcomer = [&](const RingMember& member) {
    return member.record->id == ctx_.self.id || cohort_.has(*member.record);
  };
  if (!receiver().on_join(now, from, body, is_of_cohort && std::ranges::all_of(roster_.all(), knows_newcomer),
                          fx))
    return;
  if (const MemberRecord* entry = roster_.find(from.peer); is_of_cohort && entry && is_pattern_entry(*entry))
    cohort_.add(*entry);
  joiner_.on_join(from, is_of_cohort, fx);
}

void RosterMachine::on(Time now, const LinkInfo& from, const wire::RosterWelcome& m, Bytes body,
                       Effects& fx) {
  if (joiner_.expects_welcome(from.peer) && receiver().on_welcome(now, from, body, fx))
    joiner_.on_welcome(now, from, m, body.size(), fx);
}

void RosterMachine::on(Time now, const LinkInfo& from, const wire::RosterFetch& m, Bytes, Effects& fx) {
  if (ready() && gossips()) server_.on_fetch(now, from, m, fx);
}

void RosterMachine::on(Time now, const LinkInfo& from, const wire::RosterPage& m, Bytes body, Effects& fx) {
  if (status_.active() && receiver().on_page(now, from, body, fx) && gossips())
    joiner_.on_page(now, from, m, fx);
}

void RosterMachine::on(Time now, const LinkInfo& from, const wire::RosterRanges& m, Bytes, Effects& fx) {
  if (ready() && gossips()) RosterComparer{ctx_, scheduler_, server_, fetcher_}.on_ranges(now, from, m, fx);
}

void RosterMachine::on(Time now, const LinkInfo& from, const wire::RosterWant& m, Bytes, Effects& fx) {
  if (ready() && gossips()) server_.on_want(now, from, m, fx);
}

void RosterMachine::on(Time now, const LinkInfo& from, const wire::RosterGather&, Bytes body, Effects& fx) {
  if (gossips()) receiver().on_gather(now, from, body, fx);
}

void RosterMachine::on(Time now, const LinkInfo& from, const wire::RosterSpread& m, const EventRef& body,
                       Effects& fx) {
  if (gossips()) receiver().on_broadcast(now, from, m, body, fx);
}

bool RosterMachine::merge_entry(Time now, const LinkInfo& from, Bytes body, Effects& fx) {
  return status_.active() && receiver().on_entries(now, from, body, fx);
}

void RosterMachine::on_link_up(Time now, const LinkInfo& link, Effects& fx) {
  if (!gossips()) return;
  suspicions_.on_link_up(link.peer);
  accuser_.on_link_up(link.peer);
  reaper_.on_link_up(link, fx);
  scheduler_.on_link_up(now, link, fx);
  joiner_.on_link_up(now, link.peer, fx);
}

void RosterMachine::on_link_down(Time now, const LinkInfo& link, CloseReason why, Effects& fx) {
  if (!gossips()) return;
  scheduler_.on_mesh_down(link.id);
  refuter_.on_link_down(link.id);
  disseminator_.on_link_down(now, link.id, fx);
  suspicions_.on_link_down(now, link.peer, why, fx);
  joiner_.on_link_down(now, link, why, fx);
}

void RosterMachine::on_dial_failed(Time now, const PeerId& peer, Effects& fx) {
  if (ready() && gossips()) accuser_.on_dial_failed(now, peer, fx);
  if (gossips()) joiner_.on_dial_failed(now, peer, fx);
}

void RosterMachine::on_unreachable(Time now, const PeerId& peer, Effects& fx) {
  if (ready() && gossips()) accuser_.on_unreachable(now, peer, fx);
}

void RosterMachine::on_leaf_lost(Time now, const PeerId& leaf, Effects& fx) {
  if (ready() && gossips()) accuser_.on_leaf_lost(now, leaf, fx);
}

void RosterMachine::on_contact(Time now, Bytes statement, Effects& fx) {
  if (!gossips()) return;
  const RecordRef contact = parse_roster_contact(ctx_, now, statement);
  if (!contact) return;
  if (ready())
    scheduler_.on_contact(now, contact, fx);
  else
    joiner_.on_contact(now, contact, fx);
}

void RosterMachine::compare(LinkId with, Effects& fx) {
  if (ready() && gossips()) send_roster_digest(ctx_, with, fx);
}

void RosterMachine::on_process_paused(Time now) {
  suspicions_.on_process_paused(now);
  accuser_.on_process_paused(now);
}

void RosterMachine::on_deadline(Time now, Effects& fx) {
  if (status_.active() && has_sponsor()) {
    refuter_.on_deadline(now, fx);
    local_.on_deadline(now, fx);
  }
  if (!gossips()) return;
  joiner_.on_deadline(now, fx);
  accuser_.on_deadline(now, fx);
  suspicions_.on_deadline(now, fx);
  refuter_.on_deadline(now, fx);
  local_.on_deadline(now, fx);
  disseminator_.on_deadline(now, fx);
  scheduler_.on_deadline(now, fx);
  reaper_.on_deadline(now, fx);
}

Time RosterMachine::next_deadline() const {
  if (!status_.active()) return never;
  if (has_sponsor()) return std::min(refuter_.next_deadline(), local_.next_deadline());
  return std::min({joiner_.next_deadline(), accuser_.next_deadline(), suspicions_.next_deadline(),
                   refuter_.next_deadline(), local_.next_deadline(), disseminator_.next_deadline(),
                   scheduler_.next_deadline(), reaper_.next_deadline()});
}

void RosterMachine::set_members(Time now, std::span<const MemberRecord* const> records, Effects& fx) {
  BOATO_CHECK(status_.active());
  roster_.set(records);
  roster_.merge(now, local_.record());
  if (ready())
    for (const LinkInfo& link : ctx_.links.all()) status_.report(RosterChange::Kind::updated, link.peer);
  joiner_.skip(now, fx);
}

void RosterMachine::check_invariants() const {
  BOATO_CHECK(batch_.size() == 0);
  roster_.check_invariants();
  deferred_.check_invariants();
  disseminator_.check_invariants();
  local_.check_invariants();
  scheduler_.check_invariants();
  fetcher_.check_invariants();
  reaper_.check_invariants();
  suspicions_.check_invariants();
  accuser_.check_invariants();
  if (!has_sponsor()) joiner_.check_invariants();
}

}  // namespace boato
