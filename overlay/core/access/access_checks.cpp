// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/access/access_checks.hpp"

#include "overlay/base/system_topics.hpp"
#include "overlay/core/access/read_guard.hpp"
#include "overlay/core/access/unsigned_guard.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/wire/event_topic.hpp"
#include "overlay/wire/placeholder.hpp"

#include <algorithm>

namespace boato {
namespace {

bool was_replica(const PeerContext& peer, const PeerId& id, const TopicState& topic) {
  const TopicRecord* record = peer.directory.find(topic.tag);
  return record && record->had(id);
}

bool count_refusal(bool allowed, PeerContext& peer, const LinkInfo& from, const TopicState& topic) {
  if (!allowed) peer.fx.drop(DropReason::not_allowed, topic.tag, from.peer);
  return allowed;
}

// The name must belong to the carrier. Otherwise a grant for one name would reach every topic's subscribers.
bool grant_covers_events(const PeerContext& peer, const Rights& rights, const TopicRecord& carrier,
                         Bytes events) {
  std::string_view checked;
  wire::EventCursor cursor{events};
  for (wire::EventView event; cursor.next(event);) {
    std::string_view name = wire::topic_of(event).name;
    if (name.empty()) name = carrier.name;
    if (name == checked) continue;
    if (!rights.covers(Right::publish, name)) return false;
    if (name != carrier.name && peer.domains.carrier(name) != &carrier) return false;
    checked = name;
  }
  return true;
}

}  // namespace

bool may_publish(Time now, const PeerContext& peer, const TopicRecord& carrier,
                 const wire::BatchView& batch) {
  const AccessTable& access = peer.access;
  if (access.denied(batch.publisher)) return false;
  // The replicas of a queue write its log.
  if (!access.has_authority() || carrier.name == audit_topic ||
      (carrier.name.starts_with(queue_topics) && carrier.had(batch.publisher)))
    return true;
  const Rights* rights = access.valid_grant(now, batch.publisher);
  return rights && grant_covers_events(peer, *rights, carrier, batch.events);
}

bool admit_batch(Time now, PeerContext& peer, const LinkInfo& from, const TopicState& topic, Bytes batch,
                 BatchRoute route) {
  if (!admit_signing(peer, topic, batch)) return false;
  if (const auto header = wire::parse_header(batch); header && wire::is_placeholder(*header))
    return count_refusal(accepts_placeholder(now, peer, from.peer, topic, *header), peer, from, topic);
  // On an order channel only the batches of voters count.
  if (!peer.access.restricts() || topic.is_channel() || from.peer == peer.self.id) return true;
  const auto parsed = wire::parse_batch(batch, wire::payload_bytes_limit);
  const TopicRecord* record = peer.directory.find(topic.tag);
  // Otherwise a peer without any grant could pose as a publisher that has one.
  if (parsed && parsed->is_unsigned() && from.peer != parsed->publisher &&
      !may_read(now, peer, from.peer, topic.tag, batch))
    return count_refusal(false, peer, from, topic);
  if (!parsed || (record && may_publish(now, peer, *record, *parsed))) return true;
  if (route == BatchRoute::stored && from.peer != parsed->publisher && was_replica(peer, from.peer, topic))
    return true;
  peer.fx.drop(DropReason::not_allowed, topic.tag, parsed->publisher, parsed->count);
  return false;
}

bool admit_reader(Time now, PeerContext& peer, const LinkInfo& from, const TopicState& topic) {
  return count_refusal(topic.is_channel() || may_receive(now, peer, from.peer, topic.name), peer, from,
                       topic);
}

bool admit_administrator(Time now, PeerContext& peer, const LinkInfo& from, const TopicState& topic) {
  return count_refusal(peer.access.allows(now, from.peer, Right::administer, topic.name), peer, from, topic);
}

bool admit_replica(PeerContext& peer, const LinkInfo& from, const TopicState& topic) {
  return count_refusal(!peer.access.has_authority() || was_replica(peer, from.peer, topic), peer, from,
                       topic);
}

}  // namespace boato
