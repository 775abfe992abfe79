// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/topics/roster_driver.hpp"

#include "overlay/core/access/read_guard.hpp"
#include "overlay/core/base/mutants.hpp"
#include "overlay/core/base/named_members.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/delivery/moved_streams.hpp"
#include "overlay/interest/covers.hpp"
#include "overlay/interest/predicate.hpp"
#include "overlay/interest/summary_reference.hpp"
#include "overlay/membership/spare_contact.hpp"
#include "overlay/multicast/repair/loss_judge.hpp"
#include "overlay/roster/member_dial.hpp"
#include "overlay/roster/roster_broadcast.hpp"
#include "overlay/roster/roster_machine.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace boato {
namespace {

constexpr std::size_t entry_dials_max = 3;

// A predicate as it is written in a roster entry.
std::string entry_text(const Predicate& wanted) {
  if (wanted.takes_all()) return std::string{interest_everything};
  return wanted.takes_none() ? std::string{interest_nothing} : wanted.text();
}

bool may_be_receiver(Time now, const PeerContext& peer, const MemberRecord& member,
                     std::string_view carrier) {
  return may_receive(now, peer, member.id, carrier) &&
         (member.interest != Interest::predicate || member.id == peer.self.id ||
          may_filter(peer, member.id, carrier, member.interest_text()));
}

void on_own_entry_changed(Time now, TopicState& topic) {
  if (topic.ordering) topic.ordering->poll.review(now);
  if (topic.multicast.on_own_entry_changed(now) && topic.delivery.total())
    topic.delivery.total()->forget_filtered();
}

// A record cannot list a pattern entry. The first such member therefore lists itself, unless a receiver is
// listed. Newcomers then find the subscribers also after the topic's creator has crashed.
bool stands_for_cohort(const PeerId& self, const Roster& roster, const TopicRecord& record) {
  const auto is_receiver = [&](const TopicContact& contact) {
    const MemberRecord* member = roster.find(contact.peer);
    return member && member->subscribes();
  };
  const auto first = std::ranges::find_if(roster.routers(), [&](const RingMember& member) {
    return is_pattern_entry(*member.record) && fit_to_relay_updates(roster, *member.record);
  });
  return first != roster.routers().end() && first->record->id == self &&
         std::ranges::none_of(record.contacts, is_receiver);
}

// An order channel has the same members as its topic.
template <class F>
void with_channel(TopicState& topic, F apply) {
  apply(topic);
  if (topic.ordering) apply(topic.channel());
}

}  // namespace

OwnEntry RosterDriver::own_entry(const TopicState& topic) const {
  const std::string& announced = topic.interest.announced();
  const bool is_routed =
      peer_.config.interest_routed &&
      (announced == interest_nothing || may_filter(peer_, peer_.self.id, topic.name, announced));
  const std::string_view shown = is_routed ? std::string_view{announced} : interest_everything;
  const TopicRecord* record = topic.replication ? nullptr : peer_.directory.find(topic.tag);
  return {topic.uses.delivers() ? shown : interest_nothing,
          peer_.self.attributes,
          topic.replica(),
          topic.own_stream.resumption(),
          left_version_,
          static_cast<bool>(topic.leaves),
          topic.ordering && topic.ordering->poll.mode == NumberPoll::Mode::on,
          record ? former_run_of(*record, {peer_.self.id, peer_.self.incarnation}) : Incarnation{}};
}

std::vector<RecordRef> RosterDriver::keep_verified_contacts(Time now, const TopicRecord& record) const {
  std::vector<RecordRef> kept;
  kept.reserve(record.contacts.size());
  for (const TopicContact& contact : record.contacts)
    kept.push_back(peer_.records.take_verified(now, contact.statement).record);
  return kept;
}

// A pattern entry says nothing but that its issuer receives every event. It may also be older than an entry
// of this peer that the record holds.
bool RosterDriver::may_join_by_pattern(const TopicState& topic, const TopicRecord& record) const {
  const OwnEntry own = own_entry(topic);
  const auto is_own = [&](const TopicContact& contact) { return contact.peer == peer_.self.id; };
  return record.implicit && topic.uses.matched() && !topic.uses.publishes() &&
         !topic.name.starts_with("boato/") && (peer_.self.flags & wire::flag_takes_patterns) != 0 &&
         !peer_.self.is_leaf() && (own.interest.empty() || own.interest == interest_everything) &&
         !own.parent && own.resumption.after == 0 && std::ranges::none_of(record.contacts, is_own) &&
         std::ranges::none_of(record.farewells, is_own);
}

void RosterDriver::join(Time now, TopicState& topic) {
  topic.role.join();
  if (topic.replica())
    topic.multicast.start_from_store(now);
  else if (topic.wants_events())
    topic.multicast.begin_receiving(now);
  const TopicRecord* record = peer_.directory.find(topic.tag);
  const std::vector<Bytes> contacts = record ? contact_entries(*record) : std::vector<Bytes>{};
  const auto verified = record ? keep_verified_contacts(now, *record) : std::vector<RecordRef>{};
  auto cohort = record && may_join_by_pattern(topic, *record) ? pattern_members_.take_cohort(now, topic)
                                                              : std::vector<RecordRef>{};
  if (cohort.empty())
    topic.roster().start(now, own_entry(topic), contacts, peer_.fx);
  else
    topic.roster().start_by_pattern(now, cohort, contacts, peer_.fx);
  on_own_entry_changed(now, topic);
  apply_roster_changes(now, topic);
  // The cohort is added only now. A first member would otherwise ask it for start positions, while the
  // cohort waits for that member.
  if (cohort.size() < 2) return;
  // The creator has an entry for this topic. If it crashes before that arrives, it must count as a member
  // that this peer has never met, so that its first events become a gap.
  std::erase_if(cohort, [creator = record->creator](const RecordRef& entry) { return entry->id == creator; });
  topic.roster().add_cohort(now, cohort);
  apply_roster_changes(now, topic);
}

// The record's contacts are the trace from which a subscriber learns that it has missed a member's events.
void RosterDriver::list_if_source(Time now, TopicState& topic) {
  if (!topic.role.joined() || !topic.roster().is_by_pattern() || !(topic.uses.publishes() || topic.leaves))
    return;
  renew_own_entry(now, topic);
  on_own_entry_changed(now, topic);
  peer_.directory.offer_contact(now, topic.tag, topic.roster().own_statement(), peer_.self.flags,
                                peer_.active_links(), peer_.fx);
}

void RosterDriver::leave(Time now, TopicState& topic) {
  if (!topic.is_channel()) {
    const Bytes goodbye = topic.roster().leave(now, peer_.fx);
    left_version_ = std::max(left_version_, topic.roster().own_version());
    if (!goodbye.empty())
      peer_.directory.withdraw_contact(now, topic.tag, goodbye, peer_.active_links(), peer_.fx);
  }
  topic.multicast.leave(peer_.fx);
}

void RosterDriver::find_entry(Time now, TopicState& topic) {
  const TopicRecord* record = peer_.directory.find(topic.tag);
  if (!record) return;
  if (const auto entry = topic.multicast.caster().entry()) {
    const LinkInfo* link = peer_.links.find(*entry);
    if (!link || std::ranges::count(record->farewells, link->peer, &TopicContact::peer) == 0) return;
    topic.multicast.set_entry(now, std::nullopt, peer_.fx);  // that member has left the topic
  }
  // The spare contact is used last, because it is not withdrawn when it leaves.
  const std::vector<Bytes> contacts = contact_entries(*record);
  const LinkInfo* entry = nullptr;
  for (const Bytes contact : contacts) {
    const LinkInfo* link = peer_.links.find(issuer_of(contact));
    if (link) entry = link;
    if (link && contact.data() != spare_contact(*record).data()) break;
  }
  if (entry) {
    topic.multicast.set_entry(now, entry->id, peer_.fx);
    return delivery_.notify_ready(now, topic);
  }
  std::size_t dials = 0;
  for (const Bytes contact : contacts)
    if (const DialWish wish = dial_member(contact); issuer_of(contact) != peer_.self.id &&
                                                    (wish.relayable || !wish.addresses.empty()) &&
                                                    dials++ < entry_dials_max)
      peer_.fx.dial(wish);
}

void RosterDriver::give_up_entry(Time now, TopicState& topic) {
  if (!topic.role.outside() || topic.replication || peer_.leaving ||
      (peer_.self.flags & wire::flag_circuits) == 0)
    return;
  topic.role.set_outside(false);
  topic.multicast.set_entry(now, std::nullopt, peer_.fx);
  join(now, topic);
}

void RosterDriver::reset_interest(TopicState& topic, const Predicate& wanted) {
  topic.interest.reset(entry_text(wanted));
}

Result<void, Errc> RosterDriver::set_interest(Time now, TopicTag tag, std::string_view predicate) {
  TopicState* topic = topics_.edit(tag);
  if (!topic) return Errc::no_such;
  const auto wanted = Predicate::parse(predicate);
  if (!wanted) return Errc::bad_predicate;
  topic->interest.want(entry_text(*wanted));
  if (topic->interest.wanted() != topic->interest.announced()) {
    const auto announced = Predicate::parse(topic->interest.announced());
    BOATO_CHECK(announced.has_value());
    const bool can_wait =
        topic->role.joined() && topic->uses.delivers() &&
        !SummaryReference::is_one(topic->interest.announced()) && !SummaryReference::is_one(wanted->text()) &&
        (provably_narrower(*announced, *wanted) || BOATO_MUTANT(mutant::wider_interest_announced_late));
    if (can_wait)
      topic->interest.announce_at(now + peer_.config.narrow_after);
    else
      announce_interest(now, *topic);
  }
  return {};
}

Result<void, Errc> RosterDriver::set_interest(Time now, TopicTag tag, const FilterSummary& summary,
                                              std::string_view added) {
  TopicState* topic = topics_.edit(tag);
  if (!topic) return Errc::no_such;
  SummaryReference reference{{}, std::nullopt, true};
  if (!added.empty()) {
    auto parsed = Predicate::parse(added);
    if (!parsed) return Errc::too_large;
    reference.added = std::move(*parsed);
  }
  reference.only_names = reference.permits(summary);
  reference.digest = topic->multicast.set_own_summary(summary);
  const std::string text = reference.text();
  return text.empty() ? Errc::too_large : set_interest(now, tag, text);
}

std::string RosterDriver::obstacle_to_routing(const TopicState& topic) const {
  if (!peer_.config.interest_routed) return "interest.routed is false";
  if (!may_filter(peer_, peer_.self.id, topic.name, topic.interest.announced()))
    return "it reads events of names that this peer's grant does not cover";
  return topic.multicast.obstacle_to_routing();
}

// The roster reports no change of this peer's own entry, and leaves are not part of its broadcasts.
void RosterDriver::renew_own_entry(Time now, TopicState& topic) {
  topic.roster().update_entry(now, own_entry(topic), peer_.fx);
  if (topic.leaves && topic.leaves->changed.insert(peer_.self.id).second) peer_.sponsor_due.insert(topic.tag);
}

void RosterDriver::announce_interest(Time now, TopicState& topic) {
  topic.interest.announce();
  announce_role(now, topic);
}

void RosterDriver::announce_role(Time now, TopicState& topic) {
  if (!topic.role.joined() || !topic.wants_events() || topic.roster().announces(own_entry(topic))) return;
  renew_own_entry(now, topic);
  apply_roster_changes(now, topic);
  on_own_entry_changed(now, topic);
}

void RosterDriver::on_attributes_changed(Time now) {
  attributes_pending_ = true;
  if (now >= attributes_announced_ + peer_.config.attributes_every) announce_pending_attributes(now);
}

void RosterDriver::announce_pending_attributes(Time now) {
  if (!attributes_pending_) return;
  attributes_pending_ = false;
  attributes_announced_ = now;
  for (const auto& open : topics_.all()) {
    if (!open->role.joined() || open->is_channel()) continue;
    TopicState& topic = topics_.edit(*open);
    renew_own_entry(now, topic);
    apply_roster_changes(now, topic);
    on_own_entry_changed(now, topic);
  }
}

void RosterDriver::on_addresses_changed(Time now) {
  attributes_pending_ = true;
  announce_pending_attributes(now);
  for (const auto& topic : topics_.all()) {
    const TopicRecord* record =
        topic->role.joined() && !topic->is_channel() ? peer_.directory.find(topic->tag) : nullptr;
    if (record && std::ranges::count(contact_entries(*record), peer_.self.id, issuer_of) > 0)
      announce_contact(now, *topic);
  }
}

void RosterDriver::announce_contact(Time now, const TopicState& topic) {
  const std::vector<std::byte> own = topic.roster().contact_statement();
  peer_.directory.announce_contact(now, topic.tag, own, peer_.active_links(), peer_.fx);
  const TopicRecord* record = peer_.directory.find(topic.tag);
  if (!record) return;
  // An outdated entry of this peer does not lead to it.
  const auto leads_here = [&](Bytes entry) {
    const PeerId contact = issuer_of(entry);
    return contact == peer_.self.id ? std::ranges::equal(entry, own)
                                    : topic.members().find(contact) != nullptr;
  };
  if (record->contacts.size() < contacts_max || std::ranges::any_of(contact_entries(*record), leads_here))
    return;
  if (const auto spare = sign_spare_contact(peer_.self, *record, own); !spare.empty())
    peer_.directory.configure(now, topic.tag, spare, peer_.active_links(), peer_.fx);
}

// Guests are not offered as contacts, so a topic can lose all of its contacts and still have members. The
// member with the smallest key then names itself.
void RosterDriver::replace_lost_contacts(Time now, const TopicState& topic) {
  const TopicRecord* record = peer_.directory.find(topic.tag);
  const Roster& roster = topic.members();
  if (!record || topic.roster().has_sponsor() || roster.routers().empty() ||
      roster.routers().front().record->id != peer_.self.id)
    return;
  if (std::ranges::none_of(record->contacts, [&](const TopicContact& c) { return roster.find(c.peer); }))
    announce_contact(now, topic);
}

void RosterDriver::on_roster_ready(Time now, TopicState& topic, LinkId welcomed_by) {
  with_channel(topic, [&](TopicState& t) {
    for (const LinkInfo& link : peer_.links.all()) t.multicast.on_member_changed(now, link.peer, peer_.fx);
    t.multicast.start(now);
  });
  if (topic.replica()) announce_contact(now, topic);  // new members and publishers must find the replicas
  absences_.traces().restart(now, topic);
  if (welcomed_by == LinkId{}) absences_.on_joined_alone(now, topic);
  if (const Time asked = now - peer_.config.roster.alone_after;
      welcomed_by == LinkId{} && topic.opening.at <= asked)
    peer_.reach.await_neighbour(now, asked);
  const auto welcome = welcomed_by != LinkId{} ? std::optional{welcomed_by} : std::nullopt;
  with_channel(topic, [&](TopicState& t) {
    if (t.wants_events()) t.multicast.request_start(now, welcome, peer_.fx);
    t.multicast.send_pending(now, peer_.fx);
  });
  delivery_.notify_ready(now, topic);
}

void RosterDriver::apply_roster_changes(Time now, TopicState& topic) {
  if (topic.is_channel() || topic.roster().changes().empty()) return;
  Effects& fx = peer_.fx;
  const std::vector<RosterChange> changes{topic.roster().changes().begin(), topic.roster().changes().end()};
  topic.roster().clear_changes();
  if (peer_.access.has_authority())
    for (const RosterChange& change : changes) apply_grant(now, topic, change.peer);
  for (const RosterChange& change : changes) {
    if (topic.leaves &&
        (change.kind == RosterChange::Kind::joined || change.kind == RosterChange::Kind::updated ||
         change.kind == RosterChange::Kind::left)) {
      topic.leaves->changed.insert(change.peer);
      peer_.sponsor_due.insert(topic.tag);
    }
    if (const MemberRecord* member = topic.members().find(change.peer)) {
      delivery_.start_resumed_stream(now, topic, *member);
      absences_.traces().note_member(topic, {member->id, member->incarnation});
    }
    if (const MemberRecord* entry = topic.multicast.judge().holders().entry_of(change.peer))
      report_left_behind(now, peer_, topic, *entry);
    switch (change.kind) {
      case RosterChange::Kind::ready: on_roster_ready(now, topic, change.link); break;
      case RosterChange::Kind::joined:
        with_channel(topic, [&](TopicState& t) { t.multicast.on_member_joined(now, change.peer, fx); });
        if (change.peer != peer_.self.id)
          fx.tell({TopicNotice::Kind::member_joined, topic.tag, change.peer, 0, {}});
        break;
      case RosterChange::Kind::updated: on_member_updated(now, topic, change.peer); break;
      case RosterChange::Kind::left:
        absences_.traces().note_farewell(topic, change.peer);
        with_channel(topic, [&](TopicState& t) {
          t.multicast.on_member_changed(now, change.peer, fx);
          t.multicast.on_member_left(now, fx);
        });
        fx.tell({TopicNotice::Kind::member_left, topic.tag, change.peer, 0, {}});
        replace_lost_contacts(now, topic);
        break;
      case RosterChange::Kind::joins_here:
        with_channel(topic, [&](TopicState& t) { t.multicast.on_joiner(now, change.peer); });
        if (const MemberRecord* member = topic.members().find(change.peer))
          peer_.directory.offer_contact(now, topic.tag, member->statement(), member->flags,
                                        peer_.active_links(), fx);
        break;
      case RosterChange::Kind::doubted: peer_.membership.suspect_link(change.link); break;
      case RosterChange::Kind::announce_contact: announce_contact(now, topic); break;
    }
  }
  if (topic.uses.matched()) follow_pattern_members(now, topic, changes);
  // A member of an earlier release needs an entry for this very topic.
  if (topic.roster().is_by_pattern() && topic.members().census().before_patterns > 0) {
    renew_own_entry(now, topic);
    on_own_entry_changed(now, topic);
  }
  topic.roster().welcome_waiting(fx);
}

void RosterDriver::follow_pattern_members(Time now, TopicState& topic,
                                          std::span<const RosterChange> changes) {
  bool may_lack_contact = false;
  for (const RosterChange& change : changes) {
    if (change.kind == RosterChange::Kind::ready)
      for (const RingMember& member : topic.members().all())
        pattern_members_.on_member(now, topic, member.record->id);
    else
      pattern_members_.on_member(now, topic, change.peer);
    may_lack_contact |= change.kind == RosterChange::Kind::ready || change.kind == RosterChange::Kind::left;
  }
  const TopicRecord* record = may_lack_contact ? peer_.directory.find(topic.tag) : nullptr;
  if (record && stands_for_cohort(peer_.self.id, topic.members(), *record)) announce_contact(now, topic);
}

bool RosterDriver::apply_grant(Time now, TopicState& topic, const PeerId& id) const {
  const MemberRecord* member = topic.members().find(id);
  return topic.roster().bar(id, member && !may_be_receiver(now, peer_, *member, topic.name));
}

void RosterDriver::follow_grants(Time now) {
  const AccessTable& table = peer_.access;
  if (!table.has_authority() || grants_revision_ == table.revision()) return;
  const auto changed = table.changed_since(std::exchange(grants_revision_, table.revision()));
  if (!changed || std::ranges::count(*changed, peer_.self.id) > 0) return sweep_grants(now);
  for (const auto& open : topics_.all()) {
    if (open->is_channel() || !open->role.joined()) continue;
    for (const PeerId& id : *changed)
      if (const MemberRecord* member = open->members().find(id);
          member && member->interest != Interest::nothing &&
          open->members().gets_events(*member) != may_be_receiver(now, peer_, *member, open->name))
        if (TopicState& topic = topics_.edit(*open); apply_grant(now, topic, id))
          on_member_updated(now, topic, id);
  }
}

// Besides the rules, the time and the topics of a domain decide who may receive.
void RosterDriver::sweep_grants(Time now) {
  if (!peer_.access.has_authority()) return;
  for (const auto& open : topics_.all()) {
    if (open->is_channel() || !open->role.joined()) continue;
    if (peer_.domains.has(open->name) && open->wants_events() && !open->roster().announces(own_entry(*open)))
      announce_interest(now, topics_.edit(*open));
    std::vector<PeerId> changed;
    for (const RingMember& member : open->members().all())
      if (member.record->interest != Interest::nothing &&
          open->members().gets_events(*member.record) !=
              may_be_receiver(now, peer_, *member.record, open->name))
        changed.push_back(member.record->id);
    for (const PeerId& id : changed)
      if (TopicState& topic = topics_.edit(*open); apply_grant(now, topic, id))
        on_member_updated(now, topic, id);
  }
}

void RosterDriver::on_member_updated(Time now, TopicState& topic, const PeerId& id) {
  with_channel(topic, [&](TopicState& t) { t.multicast.on_member_changed(now, id, peer_.fx); });
  topic.multicast.on_member_left(now, peer_.fx);  // it may have stopped receiving
  if (topic.leaves && topic.leaves->changed.insert(id).second) peer_.sponsor_due.insert(topic.tag);
  // The host compares the new entry with the former one.
  if (id != peer_.self.id) peer_.fx.tell({TopicNotice::Kind::member_joined, topic.tag, id, 0, {}});
}

void RosterDriver::apply_mesh_changes(Time now, TopicState& topic) {
  if (topic.is_channel()) return;
  const auto links = topic.multicast.mesh().links();
  const auto reported = topic.role.reported_mesh();
  if (std::ranges::equal(links, reported)) return;
  const auto in = [](const auto& list, LinkId link) { return std::ranges::find(list, link) != list.end(); };
  for (const LinkId link : reported)
    if (!in(links, link)) topic.roster().on_mesh_down(link);
  for (const LinkId link : links)
    if (!in(reported, link)) topic.roster().on_mesh_up(now, link, peer_.fx);
  topic.role.note_mesh_reported(links);
}

}  // namespace boato
