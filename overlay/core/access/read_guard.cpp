// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/access/read_guard.hpp"

#include "overlay/base/system_topics.hpp"
#include "overlay/base/text.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/interest/topic_interest.hpp"
#include "overlay/wire/batch_frames.hpp"
#include "overlay/wire/event_topic.hpp"
#include "overlay/wire/placeholder.hpp"

#include <algorithm>

namespace boato {
namespace {

bool covers_event(const Rights& rights, std::string_view carrier, const wire::EventView& event) {
  const std::string_view name = wire::topic_of(event).name;
  return rights.covers(Right::subscribe, name.empty() ? carrier : name);
}

// An older release would take a placeholder for a forgery, and a replica needs the real events.
EventRef placeholder_for(Time now, PeerContext& peer, const LinkInfo& reader, TopicTag tag, Bytes bytes) {
  const TopicRecord* carrier = peer.directory.find(tag);
  const Rights* rights = peer.access.valid_grant(now, reader.peer);
  if (!carrier || !rights || !peer.domains.has(carrier->name) || carrier->replicas.has(reader.peer) ||
      (reader.flags & wire::flag_register) == 0)
    return {};
  const auto is_covered = [&](const wire::EventView& event) {
    return covers_event(*rights, carrier->name, event);
  };
  return wire::make_placeholder(wire::view_of(bytes), peer.access.version_of(reader.peer).value_or(0),
                                is_covered, peer.slabs);
}

}  // namespace

// The topics of request/reply carry no events. A requester checks the responder's grant for each name.
bool may_receive(Time now, const PeerContext& peer, const PeerId& reader, std::string_view carrier) {
  if (!peer.access.has_authority() || reader == peer.self.id || carrier.starts_with(request_topics))
    return true;
  const Rights* rights = peer.access.valid_grant(now, reader);
  return rights && std::ranges::any_of(rights->of(Right::subscribe), [&](const std::string& pattern) {
           return pattern_covers(pattern, carrier) || peer.domains.takes_any(pattern, carrier);
         });
}

bool may_read(Time now, const PeerContext& peer, const PeerId& reader, TopicTag carrier, Bytes batch) {
  if (!peer.access.has_authority() || reader == peer.self.id) return true;
  const Rights* rights = peer.access.valid_grant(now, reader);
  const TopicRecord* record = peer.directory.find(carrier);
  if (!rights || !record) return false;
  const bool covers_carrier = rights->covers(Right::subscribe, record->name);
  if (covers_carrier && has_wildcard(record->name)) return true;
  std::string_view covered;
  wire::EventCursor events{wire::events_of(batch)};
  for (wire::EventView event; events.next(event);) {
    const std::string_view name = wire::topic_of(event).name;
    if (name.empty() ? !covers_carrier : name != covered && !rights->covers(Right::subscribe, name))
      return false;
    covered = name;
  }
  return true;
}

bool may_filter(const PeerContext& peer, const PeerId& reader, std::string_view carrier,
                std::string_view predicate) {
  const Rights* rights = peer.access.has_authority() ? peer.access.grant_of(reader) : nullptr;
  if (!rights || !peer.domains.has(carrier) || peer.covers_all_names(*rights, carrier)) return true;
  const auto parsed = Predicate::parse(predicate);
  return parsed && is_confined(*parsed, [&](std::string_view names) {
           return rights->covers(Right::subscribe, names);
         });
}

// An order channel has only sequence numbers, which publishers need too.
void withhold_unreadable(Time now, PeerContext& peer, const TopicTable& topics) {
  if (!peer.access.has_authority()) return;
  bool has_withheld = false;
  for (Send& send : peer.fx.pending_sends()) {
    const LinkInfo* link = send.body.empty() || send.is_joined ? nullptr : peer.links.find(send.link);
    if (!link) continue;
    const auto tag = wire::topic_of_batch_frame(peer.fx.envelope(send));
    const TopicState* topic = tag ? topics.find(*tag) : nullptr;
    if (!tag || (topic && topic->is_channel()) || wire::is_placeholder(wire::view_of(send.body.bytes())) ||
        may_read(now, peer, link->peer, *tag, send.body.bytes()))
      continue;
    send.body = placeholder_for(now, peer, *link, *tag, send.body.bytes());
    if (!send.body.empty()) continue;
    peer.fx.drop(DropReason::not_allowed, *tag, link->peer);
    send.size = 0;
    has_withheld = true;
  }
  if (has_withheld) std::erase_if(peer.fx.pending_sends(), [](const Send& send) { return send.size == 0; });
}

// A sender with another version of the grant could hide events that this peer may read.
bool accepts_placeholder(Time now, const PeerContext& peer, const PeerId& sender, const TopicState& topic,
                         const wire::BatchView& placeholder) {
  return !topic.replica() && !topic.is_channel() &&
         wire::placeholder_version(placeholder) == peer.access.version_of(peer.self.id) &&
         (sender == placeholder.publisher || peer.access.allows(now, sender, Right::subscribe, topic.name));
}

}  // namespace boato
