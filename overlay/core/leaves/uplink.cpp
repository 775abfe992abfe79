// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/leaves/uplink.hpp"

#include "overlay/base/system_topics.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/delivery/moved_streams.hpp"
#include "overlay/membership/spare_contact.hpp"
#include "overlay/roster/roster_machine.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

constexpr Duration leaf_rejoin_after = std::chrono::seconds{5}, leaf_watch_idle_for = std::chrono::minutes{1};

// The entry of another leaf that the parent sends only because it reports events which were left behind.
RecordRef unlisted_entry(Time now, PeerContext& peer, const TopicState& topic,
                         const wire::LeafRoster& message, const EventRef& body) {
  if (message.answer != wire::LeafAnswer::change || !topic.ordering || body.empty() ||
      (topic.sponsor.wishes & wire::leaf_sees_leaves) != 0)
    return {};
  RecordRef entry = peer.records.take(now, body.bytes()).record;
  return entry && (entry->flags & wire::flag_moved) != 0 && topic.members().is_leaf(*entry) ? entry
                                                                                            : RecordRef{};
}

}  // namespace

void Uplink::on_active_changed(Time now) {
  const auto active = peer_.membership.active();
  const LinkId parent = active.empty() ? LinkId{} : active.front().link;
  if (parent == parent_) return;
  // The former parent would go on forwarding.
  if (peer_.links.find(parent_) && !peer_.leaving) peer_.fx.close(parent_, CloseReason::idle);
  parent_ = parent;
  if (const LinkInfo* link = peer_.links.find(parent)) former_parent_ = std::exchange(parent_id_, link->peer);
  is_informed_ = false;
  peer_.links.set_parent(parent);
  peer_.watches.on_parent_changed();
  // Any watch makes the parent list this leaf.
  if (parent != LinkId{}) peer_.fx.send(parent, Flow::control, wire::LeafWatch{{}, wire::WatchVerb::remove});
  watch_records(now);
}

void Uplink::watch_records(Time now) {
  peer_.directory.each([&](const TopicRecord& record) {
    if (!peer_.watches.covers(record.name)) peer_.watches.want(now, record.name);
  });
}

void Uplink::finish_step(Time now) {
  if (peer_.leaving) return;
  if (parent_ != LinkId{}) peer_.watches.send(parent_, peer_.fx);
  // A topic may have been removed or replaced while the leaf was away, so its record goes first.
  if (!is_informed_ && parent_ != LinkId{} && peer_.watches.is_answered()) {
    is_informed_ = true;
    for (const auto& topic : topics_.all()) update(now, *topic);
  }
  peer_.directory.set_compared(is_informed_);
  for (const TopicState* topic : topics_.edited_since(seen_edits_)) update(now, *topic);
}

void Uplink::sweep(Time now) {
  if (peer_.leaving) return;
  for (const auto& topic : topics_.all()) update(now, *topic);
  if (const LinkInfo* parent = peer_.links.parent(); parent && is_informed_) served_at_ = parent->last_heard;
  if (now < prune_at_ || parent_ == LinkId{}) return;
  prune_at_ = now + leaf_watch_idle_for / 4;
  watch_records(now);
  peer_.watches.prune(now - leaf_watch_idle_for, parent_, peer_.fx,
                      [&](std::string_view name) { return peer_.directory.find(name) != nullptr; });
}

std::uint8_t Uplink::wishes_of(const TopicState& topic) {
  const bool sees_leaves =
      topic.sponsor.wants_leaves || is_group_topic(topic.name) || topic.name.starts_with(request_topics);
  const bool asks_replicas =
      topic.replication && topic.multicast.wants_history() && !topic.multicast.started();
  return static_cast<std::uint8_t>((topic.uses.named() ? wire::leaf_names_topic : 0) |
                                   (asks_replicas ? wire::leaf_wants_history : 0) |
                                   (sees_leaves ? wire::leaf_sees_leaves : 0));
}

void Uplink::update(Time now, const TopicState& open) {
  if (open.is_channel() || !open.role.joined() || !open.roster().has_sponsor()) return;
  if (!open.roster().ready() && peer_.is_offline(now)) {
    topics_.edit(open).roster().go_on_without_parent();
    rosters_.apply_roster_changes(now, topics_.edit(open));
  }
  std::uint8_t wishes = wishes_of(open);
  if (!is_informed_ || now < open.sponsor.retry_at ||
      (open.sponsor.parent == parent_ && open.sponsor.wishes == wishes))
    return;
  TopicState& topic = topics_.edit(open);
  topic.sponsor.wishes = wishes;
  if (std::exchange(topic.sponsor.parent, parent_) == parent_)
    return peer_.fx.send(parent_, Flow::control, wire::LeafJoin{topic.tag, wishes});
  if (!peer_.watches.covers(topic.name)) peer_.watches.want(now, topic.name);
  peer_.watches.send(parent_, peer_.fx);
  if (topic.roster().ready()) {
    wishes |= wire::leaf_resumes;
    absences_.on_joined_alone(std::max(served_at_, topic.opening.at), topic);
  }
  if (topic.multicast.wants_history() && !topic.multicast.started()) wishes |= wire::leaf_wants_history;
  peer_.fx.send(parent_, Flow::control, wire::LeafJoin{topic.tag, wishes},
                peer_.slabs.copy(topic.roster().sign_for_parent(now)));
}

bool Uplink::knows_all_members(TopicTag tag) {
  const TopicState* topic = topics_.find(tag);
  if (!topic || !topic->roster().has_sponsor() || topic->sponsor.has_leaves) return true;
  topics_.edit(*topic).sponsor.wants_leaves = true;
  return parent_ == LinkId{};
}

// An implicit topic that only a pattern uses has ended. Any other record is news to the parent.
void Uplink::on_unknown(Time now, TopicState& topic) {
  const TopicTag tag = topic.tag;
  const TopicRecord* record = peer_.directory.find(tag);
  if (!record) return;
  if (record->implicit && !topic.uses.named()) {
    peer_.directory.release(tag);
    manager_.destroy_expired(now, topic);
    return peer_.fx.tell({TopicNotice::Kind::ended, tag, {}, 0, {}});
  }
  std::vector<std::byte> statements;
  append_stored(*record, statements);
  peer_.fx.send(parent_, Flow::control, wire::TopicPush{tag, record->version, statements});
  topic.sponsor.parent = {};
  topic.sponsor.retry_at = topic.sponsor.retry_at == Time{} ? now : now + peer_.rng.jitter(leaf_rejoin_after);
}

void Uplink::on(Time, const LinkInfo& from, const wire::LeafFormerMembers& message) {
  const TopicState* topic = from.is_parent ? topics_.find(message.topic) : nullptr;
  if (!topic) return;
  for (const auto& [id, incarnation] : message.processes) {
    absences_.traces().note_member(*topic, {id, incarnation}, MemberTraces::Source::parents_record);
    // The former parent has served this leaf until it ended. Any other member may have published since.
    const MemberRecord* member = topic->members().find(id);
    if (member && member->incarnation == incarnation && id != former_parent_)
      absences_.on_gone_meanwhile(*topic, *member);
  }
}

void Uplink::on(Time now, const LinkInfo& from, const wire::LeafAbsence& message) {
  if (const TopicState* topic = from.is_parent ? topics_.find(message.topic) : nullptr)
    absences_.on_parent_absent(now, *topic, now - std::chrono::milliseconds{message.since_ms});
}

void Uplink::on(Time now, const LinkInfo& from, const wire::LeafRoster& message, const EventRef& body) {
  TopicState* topic = topics_.edit(message.topic);
  if (!from.is_parent || !topic || topic->sponsor.parent != from.id || !topic->role.joined() ||
      !topic->roster().has_sponsor())
    return;
  if (message.answer == wire::LeafAnswer::unknown) return on_unknown(now, *topic);
  if (const RecordRef entry = unlisted_entry(now, peer_, *topic, message, body))
    return report_left_behind(now, peer_, *topic, *entry);
  if (message.answer == wire::LeafAnswer::closed) {
    topic->sponsor.parent = {};
    // The parent refuses every attempt while a clone of this leaf has precedence.
    Time& retry_at = topic->sponsor.retry_at;
    retry_at = retry_at == Time{} ? now : now + peer_.rng.jitter(leaf_rejoin_after);
  } else if (message.answer == wire::LeafAnswer::refused) {
    const TopicRecord* record = peer_.directory.find(topic->tag);
    topic->roster().end_sponsorship(now, rosters_.own_entry(*topic),
                                    record ? contact_entries(*record) : std::vector<Bytes>{}, peer_.fx);
  } else {
    topic->roster().on(now, from, message, body.bytes(), peer_.fx);
  }
  rosters_.apply_roster_changes(now, *topic);
  if (message.answer != wire::LeafAnswer::last_page) return;
  absences_.traces().note_member(*topic, {from.peer, from.incarnation}, MemberTraces::Source::admission);
  topic->sponsor.has_leaves = message.has_leaves;
  topic->sponsor.retry_at = {};
  topic->multicast.set_parent(now, from.id, peer_.fx);
}

}  // namespace boato
