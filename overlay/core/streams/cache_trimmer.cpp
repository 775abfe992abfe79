// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/streams/cache_trimmer.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/multicast/repair/loss_judge.hpp"
#include "overlay/roster/roster_machine.hpp"

#include <algorithm>

namespace boato {
namespace {

// Each report goes to the publisher, which must be linked to all members.
constexpr std::size_t reporting_members_max = 16;
// A new topic reaches the pattern subscriptions of other peers within this time, as a newcomer's entry
// reaches the roster.
constexpr Duration members_join_within = std::chrono::seconds{10};

bool understands_stability(const LinkInfo* link) { return link && (link->flags & wire::flag_routes) != 0; }

}  // namespace

// In these topics, an event up to the frontier has been delivered.
bool CacheTrimmer::applies_to(const TopicState& topic) const {
  const Contract& contract = topic.contract();
  return !topic.replication && contract.reliability != Reliability::unreliable &&
         contract.order <= Order::fifo && topic.role.joined() && topic.members().census().leaves == 0 &&
         !topic.roster().has_sponsor() && topic.members().receivers().size() <= reporting_members_max;
}

void CacheTrimmer::on_batch(Time now, TopicState& topic, const Arrived& arrived) {
  std::size_t& unreported = topic.stability.unreported_bytes;
  unreported += arrived.bytes.size();
  if (unreported < peer_.config.cache.report_bytes) return;
  unreported = 0;
  const LinkInfo* link = peer_.links.find(arrived.batch.publisher);
  const Stream& stream = topic.streams[arrived.stream];
  // The publisher may not know of an absent member, and would later tell it that the events have expired.
  if (applies_to(topic) && understands_stability(link) && link->incarnation == arrived.batch.incarnation &&
      topic.multicast.started() && !stream.sparse() && !has_absent_member(now, topic))
    peer_.fx.send(link->id, Flow::control, wire::Received{topic.tag, stream.frontier().raw()});
}

void CacheTrimmer::on_start_ask(Time now, TopicState& topic, const PeerId& from) {
  if (!applies_to(topic)) return;
  std::erase_if(topic.stability.starting,
                [&](const auto& entry) { return now - entry.second >= members_join_within; });
  topic.stability.starting[from] = now;
  topic.stability.received.erase(from);
}

void CacheTrimmer::on(Time now, const LinkInfo& from, const wire::Received& message) {
  TopicState* topic = topics_.edit(message.topic);
  if (!topic || !applies_to(*topic) || !topic->members().find(from.peer)) return;
  const Roster& roster = topic->members();
  Stability& state = topic->stability;
  std::erase_if(state.received, [&](const auto& entry) { return !roster.find(entry.first); });
  state.received[from.peer] = Seq{message.upto};
  // A frontier also passes gaps, so it gives no receipt. A batch without one must stay to be resent.
  Seq least = topic->multicast.acknowledged_upto();
  std::vector<LinkId> links;
  for (const RingMember& member : roster.receivers()) {
    if (member.record->id == peer_.self.id) continue;
    const auto received = state.received.find(member.record->id);
    const LinkInfo* link = peer_.links.find(member.record->id);
    if (received == state.received.end() || !understands_stability(link)) return;
    least = std::min(least, received->second);
    links.push_back(link->id);
  }
  if (links.empty() || least <= state.stable) return;
  state.stable = least;
  peer_.fx.send(links, Flow::control, wire::Stable{topic->tag, least.raw(), roster.digest()});
  trim(now, *topic, {peer_.self.id, peer_.self.incarnation}, least);
}

void CacheTrimmer::on(Time now, const LinkInfo& from, const wire::Stable& message) {
  TopicState* topic = topics_.edit(message.topic);
  if (topic && applies_to(*topic) && message.roster == topic->members().digest())
    trim(now, *topic, {from.peer, from.incarnation}, Seq{message.upto});
}

// A subscriber that returns is owed the events within the retention, even if it was silent for longer. It
// counts until the roster forgets it.
bool CacheTrimmer::has_absent_member(Time now, TopicState& topic) const {
  return std::ranges::any_of(topic.members().gone(), [&](const Gone& gone) {
    return (gone.last->flags & wire::flag_leaving) == 0 &&
           (now - gone.since < peer_.config.cache.age_max + wire::retention_in_caches(topic.contract()) ||
            (topic.members().receives(*gone.last) &&
             !topic.multicast.judge().holders().has_ended(gone.last->id)));
  });
}

bool CacheTrimmer::expects_members(Time now, TopicState& topic) const {
  const Roster& roster = topic.members();
  const auto is_starting = [&](const auto& entry) {
    const MemberRecord* member = roster.find(entry.first);
    return now - entry.second < members_join_within && !(member && roster.receives(*member));
  };
  if (now < peer_.reach.isolated_until() || !peer_.membership.lost_peers().empty() ||
      has_absent_member(now, topic) || std::ranges::any_of(topic.stability.starting, is_starting))
    return true;
  // A member that has started alone appears in the topic's record before the rosters merge.
  const auto is_merging = [&](const TopicContact& contact) {
    const LinkInfo* link = peer_.links.find(contact.peer);
    return link && link->incarnation == contact.incarnation && !roster.find(contact.peer) &&
           !roster.find_gone(contact.peer);
  };
  if (const TopicRecord* record = peer_.directory.find(topic.tag);
      record && std::ranges::any_of(record->contacts, is_merging))
    return true;
  // A pattern subscription gets a new topic from its first event.
  return now - topic.opening.at < members_join_within &&
         (std::ranges::any_of(peer_.links.all(),
                              [&](const LinkInfo& link) { return !roster.find(link.peer); }) ||
          std::ranges::any_of(peer_.membership.passive(),
                              [&](const KnownPeer& known) { return !roster.find(known.id); }));
}

void CacheTrimmer::trim(Time now, TopicState& topic, const StreamKey& stream, Seq upto) {
  const auto index = topic.streams.find(stream);
  if (!index || peer_.cache.bytes() <= peer_.config.cache.spare_bytes || expects_members(now, topic) ||
      (lags_ && lags_(topic.tag)))
    return;
  peer_.cache.drop_needless(topic.slot, *index, std::min(upto, topic.streams[*index].frontier()));
}

}  // namespace boato
