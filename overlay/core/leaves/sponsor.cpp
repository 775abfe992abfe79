// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/leaves/sponsor.hpp"

#include "overlay/core/base/named_members.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/order/numbered_run.hpp"
#include "overlay/roster/roster_frames.hpp"
#include "overlay/roster/roster_machine.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr Duration sponsor_stays_least = std::chrono::seconds{5},
                   sponsor_awaits_return_least = std::chrono::seconds{30};

Duration stay_of(const TopicState& topic) {
  return std::max(wire::retention_in_caches(topic.contract()), sponsor_awaits_return_least);
}

std::vector<StreamTag> streams_numbered_in(const wire::BatchView& announcements) {
  std::vector<StreamTag> streams;
  wire::EventCursor events{announcements.events};
  for (wire::EventView event; events.next(event);) {
    RunReader reader{event.payload};
    for (NumberedRun run; reader.next(run);) streams.push_back(run.stream);
  }
  return streams;
}

// A leaf does not see the other leaves, but needs an entry that reports events which were left behind.
void send_left_behind(PeerContext& peer, const TopicState& topic, const MemberRecord& member, LinkId leaf) {
  const LinkInfo* link = (member.flags & wire::flag_moved) != 0 ? peer.links.find(leaf) : nullptr;
  if (link && link->peer != member.id && (link->flags & wire::flag_ranks) != 0)
    peer.fx.send(leaf, Flow::control, wire::LeafRoster{topic.tag, wire::LeafAnswer::change},
                 peer.slabs.copy(member.statement()));
}

}  // namespace

void Sponsor::on(const LinkInfo& from, const wire::LeafHello& message) {
  if (LinkInfo* link = peer_.links.edit(from.id); link && link->leads_to_leaf() && !peer_.self.is_leaf())
    link->keep_alive =
        std::max<Duration>(std::chrono::milliseconds{message.keep_alive_ms}, std::chrono::seconds{1});
}

void Sponsor::refuse(Time now, LinkId leaf, const TopicRecord& record) {
  records_.send_contacts(now, leaf, record);
  peer_.fx.send(leaf, Flow::control, wire::LeafRoster{record.tag, wire::LeafAnswer::refused});
}

void Sponsor::on(Time now, const LinkInfo& from, const wire::LeafJoin& message, const EventRef& body) {
  if (!from.leads_to_leaf() || peer_.self.is_leaf()) return peer_.reject_malformed(from);
  if (peer_.leaving) return;
  if (body.size() == 0) {
    TopicState* topic = topics_.edit(message.topic);
    if (!topic || !topic->leaves || !topic->leaves->all.contains(from.peer)) return;
    std::uint8_t& wishes = topic->leaves->all[from.peer].wishes;
    const bool widens = (message.wishes & ~wishes & wire::leaf_sees_leaves) != 0;
    // A replica has named the leaf's start positions. It may lack streams that this parent had before.
    if (topic->replication && (wishes & ~message.wishes & wire::leaf_wants_history) != 0) {
      wishes |= wire::leaf_resumes;
      topic->multicast.feeder().on_lag_ended(from.id);
    }
    wishes = static_cast<std::uint8_t>(message.wishes | (wishes & wire::leaf_resumes));
    if (widens && !topic->leaves->waiting.contains(from.peer)) send_roster(*topic, from.id, wishes);
    return;
  }
  const TopicRecord* record = peer_.directory.find(message.topic);
  if (!record)
    return peer_.fx.send(from.id, Flow::control, wire::LeafRoster{message.topic, wire::LeafAnswer::unknown});
  const bool can_serve =
      peer_.may_store(now, peer_.self.id, record->name) && TopicManager::is_supported(record->contract);
  TopicState* topic = can_serve ? manager_.ensure_open(now, *record, from.peer) : nullptr;
  if (!topic) return refuse(now, from.id, *record);
  if (!topic->leaves) {
    // In a new topic, a leaf whose pattern is owed the first events may be the next to join.
    const bool needs_history =
        records_.take_new_for_pattern(record->tag) || (message.wishes & wire::leaf_wants_history) != 0;
    if (needs_history && !topic->wants_events() && !topic->replication)
      topic->multicast.want_history(true, now);
    take_on(now, *topic);
  }
  detach(*topic, from.peer, now);
  topic->leaves->all[from.peer] = {from.id, message.wishes, peer_.slabs.copy(body.bytes())};
  topic->leaves->waiting.insert(from.peer);
  peer_.sponsor_due.insert(topic->tag);
}

void Sponsor::take_on(Time now, TopicState& topic) {
  topic.leaves.emplace();
  sponsored_.insert(topic.tag);
  manager_.apply_uses(now, topic);
}

void Sponsor::hold_for_guest(Time now, TopicState& topic) {
  if (!topic.leaves) {
    if (topic.wants_events() || !peer_.may_store(now, peer_.self.id, topic.name)) return;
    take_on(now, topic);
  }
  topic.leaves->stay_until = std::max(topic.leaves->stay_until, now + stay_of(topic));
}

void Sponsor::admit(Time now, TopicState& topic, const LinkInfo& link) {
  SponsoredLeaves::Leaf& leaf = topic.leaves->all.at(link.peer);
  topic.roster().on(now, link, wire::RosterGather{topic.tag}, std::exchange(leaf.entry, {}).bytes(),
                    peer_.fx);
  rosters_.apply_roster_changes(now, topic);
  const MemberRecord* entry = topic.members().find(link.peer);
  // An entry of another run of the leaf has precedence. The leaf signs one above it, and joins again.
  const Gone* gone = entry ? nullptr : topic.members().find_gone(link.peer);
  if (const MemberRecord* other = gone ? gone->last : entry;
      other && other->incarnation != link.incarnation && (link.flags & wire::flag_ranks) != 0) {
    peer_.fx.send(link.id, Flow::control, wire::LeafRoster{topic.tag, wire::LeafAnswer::change},
                  peer_.slabs.copy(other->statement()));
    peer_.fx.send(link.id, Flow::control, wire::LeafRoster{topic.tag, wire::LeafAnswer::closed});
    entry = nullptr;
  }
  if (!entry) return detach(topic, link.peer, now + sponsor_stays_least);
  send_former_members(topic, link);
  if (topic.ordering)
    for (const StreamKey& stream : topic.ordering->moved_streams)
      if (const MemberRecord* member = topic.members().find(stream.publisher);
          member && topic.members().is_leaf(*member))
        send_left_behind(peer_, topic, *member, link.id);
  send_roster(topic, link.id, leaf.wishes);
  attach(topic, link, *entry, (leaf.wishes & wire::leaf_resumes) != 0);
}

void Sponsor::attach(TopicState& topic, const LinkInfo& link, const MemberRecord& entry, bool resumes) {
  const StreamTag stream = peer_.stream_tag(topic.id, {link.peer, link.incarnation});
  topic.multicast.feeder().attach(link, entry, stream, resumes, peer_.fx);
  if (!topic.ordering) return;
  LeafFeeder& numbers = topic.channel().multicast.feeder();
  if ((entry.flags & wire::flag_polls) != 0) return numbers.detach(link.peer);
  numbers.set_numbered_streams(streams_numbered_in);
  numbers.attach(link, entry, stream, resumes, peer_.fx);
}

void Sponsor::detach(TopicState& topic, const PeerId& leaf, Time stay_until) {
  topic.multicast.feeder().detach(leaf);
  if (topic.ordering) topic.channel().multicast.feeder().detach(leaf);
  topic.leaves->stay_until = std::max(topic.leaves->stay_until, stay_until);
  topic.leaves->waiting.erase(leaf);
  topic.leaves->all.erase(leaf);
}

void Sponsor::send_former_members(const TopicState& topic, const LinkInfo& leaf) {
  const TopicRecord* record = topic.replication ? nullptr : peer_.directory.find(topic.tag);
  if (!record) return;
  wire::LeafFormerMembers message{topic.tag};
  // Other peers fill the record. Each contact and each farewell names at most two runs.
  static_assert(decltype(message.processes)::capacity >= 4 * contacts_max);
  for (const auto& [id, incarnation] : named_members(*record))
    if (const MemberRecord* member = topic.members().find(id);
        id != leaf.peer && (!member || member->incarnation != incarnation))
      message.processes.push_back({id, incarnation});
  if (!message.processes.empty()) peer_.fx.send(leaf.id, Flow::control, message);
}

void Sponsor::send_roster(const TopicState& topic, LinkId leaf, std::uint8_t wishes) {
  const bool has_leaves = (wishes & wire::leaf_sees_leaves) != 0;
  for (auto members = has_leaves ? topic.members().all() : topic.members().routers(); !members.empty();) {
    const PackedEntries page = pack_entries(peer_.slabs, members);
    members = members.subspan(page.count);
    const auto answer = members.empty() ? wire::LeafAnswer::last_page : wire::LeafAnswer::page;
    peer_.fx.send(leaf, Flow::control, wire::LeafRoster{topic.tag, answer, has_leaves}, page.body);
  }
}

void Sponsor::on_member_changed(Time now, TopicState& topic, const PeerId& id) {
  SponsoredLeaves& leaves = *topic.leaves;
  const MemberRecord* member = topic.members().find(id);
  const Gone* gone = member ? nullptr : topic.members().find_gone(id);
  const MemberRecord* last = gone ? gone->last : member;
  if (!last) return;
  const bool has_failed = !member && (last->flags & wire::flag_leaving) == 0;
  if (const LinkInfo* link = peer_.links.find(id);
      link && leaves.all.contains(id) && !leaves.waiting.contains(id)) {
    if (has_failed)
      peer_.fx.send(link->id, Flow::control, wire::LeafRoster{topic.tag, wire::LeafAnswer::closed});
    if (member)
      attach(topic, *link, *member, true);
    else
      detach(topic, id, now + sponsor_stays_least);
  }
  wire::LeafRoster change{topic.tag, wire::LeafAnswer::change};
  if (has_failed) change.failed.push_back(id);
  const EventRef body = has_failed ? EventRef{} : peer_.slabs.copy(last->statement());
  const bool is_leaf = topic.members().is_leaf(*last);
  for (const auto& [other, leaf] : leaves.all) {
    if (other == id || leaf.entry) continue;
    if (!is_leaf || (leaf.wishes & wire::leaf_sees_leaves) != 0)
      peer_.fx.send(leaf.link, Flow::control, change, body);
    else if (!has_failed)
      send_left_behind(peer_, topic, *last, leaf.link);
  }
}

void Sponsor::finish_step(Time now) {
  if (peer_.sponsor_due.empty() || peer_.leaving) return;
  for (const TopicTag tag : std::exchange(peer_.sponsor_due, {})) {
    TopicState* topic = topics_.edit(tag);
    if (!topic || !topic->leaves) continue;
    SponsoredLeaves& leaves = *topic->leaves;
    if (topics_.ready(tag))
      for (const PeerId& id : std::exchange(leaves.waiting, {}))
        if (const LinkInfo* link = peer_.links.find(leaves.all.at(id).link)) admit(now, *topic, *link);
    for (const PeerId& id : std::exchange(leaves.changed, {})) on_member_changed(now, *topic, id);
    if (!leaves.waiting.empty()) peer_.sponsor_due.insert(tag);
  }
}

void Sponsor::on_link_down(Time now, const LinkInfo& link, CloseReason why) {
  records_.on_link_down(link.id);
  for (const TopicTag tag : sponsored_) {
    const TopicState* topic = topics_.find(tag);
    if (!topic || !topic->leaves || !topic->leaves->all.contains(link.peer)) continue;
    detach(topics_.edit(*topic), link.peer, now + stay_of(*topic));
    missing_.on_link_down(now, *topic, link, why);
  }
}

bool Sponsor::review(Time now, TopicState& topic) {
  const TopicRecord* record = peer_.directory.find(topic.tag);
  const bool may_serve = peer_.may_store(now, peer_.self.id, topic.name);
  while (!may_serve && record && !topic.leaves->all.empty()) {
    const auto [id, leaf] = *topic.leaves->all.begin();
    refuse(now, leaf.link, *record);
    detach(topic, id, now);
  }
  // The order channel is replaced when another declaration wins, and for a replay.
  if (topic.ordering && !topic.channel().multicast.feeder().has_leaves() && topics_.ready(topic.tag))
    for (const auto& [id, leaf] : topic.leaves->all)
      if (const LinkInfo* link = peer_.links.find(leaf.link); link && !leaf.entry && topic.members().find(id))
        attach(topic, *link, *topic.members().find(id), true);
  topic.multicast.feeder().sweep(now, peer_.fx);
  if (topic.ordering) topic.channel().multicast.feeder().sweep(now, peer_.fx);
  if (!topic.leaves->all.empty() || (may_serve && now < topic.leaves->stay_until)) return true;
  topic.leaves.reset();
  rosters_.announce_interest(now, topic);
  manager_.apply_uses(now, topic);
  return false;
}

void Sponsor::sweep(Time now) {
  if (peer_.leaving) return;
  std::erase_if(sponsored_, [&](TopicTag tag) {
    TopicState* topic = topics_.edit(tag);
    return !topic || !topic->leaves || !review(now, *topic);
  });
  missing_.sweep(now);
}

}  // namespace boato
