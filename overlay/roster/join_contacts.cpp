// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/join_contacts.hpp"

#include "overlay/roster/member_dial.hpp"
#include "overlay/roster/roster_frames.hpp"

#include <algorithm>
#include <span>

namespace boato {

bool JoinContacts::contains(const PeerId& peer) const {
  return std::ranges::find(contacts_, peer, &Contact::id) != contacts_.end();
}

bool JoinContacts::asked(const PeerId& peer) const {
  const auto contact = std::ranges::find(contacts_, peer, &Contact::id);
  return contact != contacts_.end() && contact->state == State::asked;
}

bool JoinContacts::mostly_unreachable() const {
  return 2 * std::ranges::count(contacts_, true, &Contact::unreachable) > std::ssize(contacts_);
}

void JoinContacts::add(const RecordRef& record) {
  if (Contact* known = find(record->id)) {
    if (record->entry_version() > known->record->entry_version()) known->record = record;
  } else if (contacts_.size() < ctx_.config.contacts_max) {
    contacts_.push_back({record});
  }
}

bool JoinContacts::add_first(const MemberRecord& member) {
  if (contains(member.id)) return false;
  if (contacts_.size() >= ctx_.config.contacts_max) {
    const auto unlinked =
        std::ranges::find_if(contacts_, [&](const Contact& c) { return !ctx_.linked(c.id()); });
    if (unlinked == contacts_.end()) return false;
    contacts_.erase(unlinked);
  }
  contacts_.insert(contacts_.begin(), Contact{RecordRef{ctx_.records, &member}});
  return true;
}

void JoinContacts::shuffle() { ctx_.rng.shuffle(std::span{contacts_}); }

void JoinContacts::clear() {
  contacts_.clear();
  retry_at_ = never;
}

void JoinContacts::reset() {
  for (Contact& contact : contacts_) contact.state = State::eligible;
}

void JoinContacts::retry_non_members(Time now) {
  drop_members();
  backoff_ = ctx_.config.retry_max / 2;
  if (!contacts_.empty()) retry_at_ = now;
}

void JoinContacts::send_request(Time now, const LinkInfo& to, LocalMember& local, Effects& fx) const {
  if (local.is_by_pattern() && (to.flags & wire::flag_takes_patterns) == 0) local.renew(now);
  const EventRef entry = ctx_.slabs.copy(local.statement());
  if (local.is_by_pattern())
    fx.send(to.id, Flow::control, wire::CohortJoin{ctx_.tag, cohort_.digest()}, entry);
  else
    fx.send(to.id, Flow::control, wire::RosterJoin{ctx_.tag}, entry);
}

bool JoinContacts::advance(Time now, LocalMember& local, bool may_ask, Effects& fx) {
  constexpr std::size_t dials_max = 2;
  if (contacts_.empty()) return false;
  for (Contact& contact : contacts_) {
    if (contact.state == State::dialling && ctx_.linked(contact.id())) contact.state = State::eligible;
    if (contact.waiting() && now >= contact.timeout) contact.state = State::failed;
  }
  bool requested = false;
  for (Contact& contact : contacts_) {
    if (contact.state != State::eligible) continue;
    const LinkInfo* link = ctx_.links.find(contact.id());
    if (link && may_ask && count(State::asked) == 0) {
      contact.state = State::asked;
      contact.timeout = now + ctx_.config.answer_after;
      send_request(now, *link, local, fx);
      requested = true;
    } else if (!link && count(State::dialling) < dials_max) {
      contact.state = State::dialling;
      contact.timeout = now + ctx_.config.answer_after;
      fx.dial(dial_member(*contact.record));
    }
  }
  if (may_ask && count(State::failed) == contacts_.size()) schedule_retry(now);
  return requested;
}

// A joining peer retries soon, because its application is waiting. A ready peer backs off exponentially.
void JoinContacts::schedule_retry(Time now) {
  const RosterConfig& config = ctx_.config;
  if (ctx_.status.joining()) {
    retry_at_ = std::min(retry_at_, now + config.answer_after);
  } else if (retry_at_ == never) {
    backoff_ = std::min(std::max(config.retry_first, 2 * backoff_), config.retry_max);
    retry_at_ = now + ctx_.rng.jitter(backoff_);
  }
}

// A contact that was asked may have admitted this peer, although it is not in the local roster yet.
void JoinContacts::send_goodbye(Bytes leaving_entry, Effects& fx) const {
  for (const Contact& contact : contacts_)
    if (const LinkInfo* link = ctx_.links.find(contact.id());
        link && contact.state != State::eligible && !ctx_.roster.find(contact.id()))
      fx.send(link->id, Flow::control, new_roster_broadcast(ctx_), ctx_.slabs.copy(leaving_entry));
}

// The contact is eligible again, in case the fetch of its roster fails.
void JoinContacts::on_welcome(const PeerId& peer) {
  if (Contact* contact = find(peer)) contact->state = State::eligible;
  retry_at_ = never;
}

bool JoinContacts::on_link_up(const PeerId& peer) {
  Contact* contact = find(peer);
  if (!contact) return false;
  contact->unreachable = false;
  if (contact->state == State::failed) contact->state = State::eligible;
  return true;
}

bool JoinContacts::on_link_down(const PeerId& peer) {
  Contact* contact = find(peer);
  if (!contact || contact->state != State::asked) return false;
  contact->state = State::failed;
  return true;
}

bool JoinContacts::on_dial_failed(const PeerId& peer) {
  Contact* contact = find(peer);
  if (!contact || contact->state != State::dialling) return false;
  contact->state = State::failed;
  contact->unreachable = true;
  return true;
}

void JoinContacts::on_deadline(Time now) {
  if (now < retry_at_) return;
  retry_at_ = never;
  if (ctx_.status.ready()) drop_members();
  for (Contact& contact : contacts_)
    if (contact.state == State::failed) contact.state = State::eligible;
  // Each round begins with another contact, because the first one may have a link and never answer.
  if (!contacts_.empty()) std::rotate(contacts_.begin(), contacts_.begin() + 1, contacts_.end());
}

Time JoinContacts::next_deadline() const {
  Time at = retry_at_;
  for (const Contact& contact : contacts_)
    if (contact.waiting()) at = std::min(at, contact.timeout);
  return at;
}

JoinContacts::Contact* JoinContacts::find(const PeerId& peer) {
  const auto contact = std::ranges::find(contacts_, peer, &Contact::id);
  return contact == contacts_.end() ? nullptr : &*contact;
}

std::size_t JoinContacts::count(State state) const {
  return static_cast<std::size_t>(std::ranges::count(contacts_, state, &Contact::state));
}

void JoinContacts::drop_members() {
  std::erase_if(contacts_, [&](const Contact& c) { return ctx_.roster.find(c.id()) != nullptr; });
}

void JoinContacts::check_invariants() const { BOATO_CHECK(contacts_.size() <= ctx_.config.contacts_max); }

}  // namespace boato
