// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/access/read_guard.hpp"

#include "overlay/base/system_topics.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/wire/event_messages.hpp"
#include "overlay/wire/past_messages.hpp"
#include "overlay/wire/selective_messages.hpp"

#include <algorithm>

namespace boato {
namespace {

// The topic of a frame whose body is a batch.
template <class... Messages>
std::optional<TopicTag> topic_of_frame(Bytes envelope) {
  std::optional<TopicTag> topic;
  const auto read = [&](auto message) {
    if (wire::decode(envelope, message)) topic = message.topic;
    return topic.has_value();
  };
  static_cast<void>((read(Messages{}) || ...));
  return topic;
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

bool may_receive(Time now, const PeerContext& peer, const PeerId& reader, TopicTag carrier) {
  const TopicRecord* record = peer.directory.find(carrier);
  return record ? may_receive(now, peer, reader, record->name) : !peer.access.has_authority();
}

// An order channel has only sequence numbers, which publishers need too.
void withhold_unreadable(Time now, PeerContext& peer, const TopicTable& topics) {
  if (!peer.access.has_authority()) return;
  std::erase_if(peer.fx.pending_sends(), [&](const Send& send) {
    const LinkInfo* link = send.body.empty() ? nullptr : peer.links.find(send.link);
    if (!link) return false;
    const auto tag =
        topic_of_frame<wire::Cast, wire::CastTo, wire::Repair, wire::PastGive>(peer.fx.envelope(send));
    const TopicState* topic = tag ? topics.find(*tag) : nullptr;
    if (!tag || (topic && topic->is_channel()) || may_receive(now, peer, link->peer, *tag)) return false;
    peer.fx.drop(DropReason::not_allowed, *tag, link->peer);
    return true;
  });
}

}  // namespace boato
