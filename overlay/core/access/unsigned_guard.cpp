// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/access/unsigned_guard.hpp"

#include "overlay/core/access/read_guard.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/wire/contract.hpp"
#include "overlay/wire/records.hpp"

#include <vector>

namespace boato {

bool admit_signing(PeerContext& peer, const TopicState& topic, Bytes batch) {
  if (!wire::is_unsigned(batch) || wire::is_unsigned(topic.contract())) return true;
  const auto header = wire::parse_header(batch);
  if (!header) return true;  // The caller rejects it as malformed.
  peer.fx.drop(DropReason::unsigned_event, topic.tag, header->publisher, header->count);
  return false;
}

void withhold_unsigned(PeerContext& peer) {
  bool has_withheld = false;
  for (Send& send : peer.fx.pending_sends()) {
    if (send.body.empty() || !wire::is_unsigned(send.body.bytes())) continue;
    const LinkInfo* link = peer.links.find(send.link);
    if (!link || (link->flags & wire::flag_unsigned_topics) != 0) continue;
    const auto topic = topic_of_batch_frame(peer.fx.envelope(send));
    if (!topic) continue;
    peer.fx.drop(DropReason::unsigned_event, *topic, link->peer, wire::view_of(send.body.bytes()).count);
    send.size = 0;
    has_withheld = true;
  }
  if (has_withheld) std::erase_if(peer.fx.pending_sends(), [](const Send& send) { return send.size == 0; });
}

}  // namespace boato
