// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/dispatch/older_peers.hpp"

#include "overlay/roster/pattern_entry.hpp"
#include "overlay/wire/batch_frames.hpp"

#include <vector>

namespace boato {
namespace {

bool carries_roster_entries(Bytes envelope) {
  wire::Cursor in{envelope};
  wire::Kind kind{};
  std::uint32_t fields = 0;
  return wire::open_frame(in, kind, fields) &&
         ((kind >= wire::Kind::roster_join && kind <= wire::Kind::roster_gather) ||
          kind == wire::Kind::leaf_roster || kind == wire::Kind::vouch);
}

void remove_pattern_entries(PeerContext& peer, Send& send) {
  if (!carries_roster_entries(peer.fx.envelope(send))) return;
  const std::vector<std::byte> kept = without_pattern_entries(send.body.bytes());
  if (kept.size() < send.body.size()) send.body = kept.empty() ? EventRef{} : peer.slabs.copy(kept);
}

// True: the frame carries an unsigned batch. The drop is counted.
bool drop_if_unsigned(PeerContext& peer, const Send& send, const PeerId& to) {
  if (!wire::is_unsigned(send.body.bytes())) return false;
  const auto topic = wire::topic_of_batch_frame(peer.fx.envelope(send));
  if (topic) peer.fx.drop(DropReason::unsigned_event, *topic, to, wire::view_of(send.body.bytes()).count);
  return topic.has_value();
}

}  // namespace

void withhold_from_older_peers(PeerContext& peer) {
  bool has_withheld = false;
  for (Send& send : peer.fx.pending_sends()) {
    const LinkInfo* link = send.body.empty() ? nullptr : peer.links.find(send.link);
    if (!link) continue;
    if ((link->flags & wire::flag_unsigned_topics) == 0 && drop_if_unsigned(peer, send, link->peer)) {
      send.size = 0;
      has_withheld = true;
    } else if ((link->flags & wire::flag_takes_patterns) == 0) {
      remove_pattern_entries(peer, send);
    }
  }
  if (has_withheld) std::erase_if(peer.fx.pending_sends(), [](const Send& send) { return send.size == 0; });
}

}  // namespace boato
