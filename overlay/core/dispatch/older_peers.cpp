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

bool lacks_flag(const LinkInfo* link, std::uint32_t flag) { return link && (link->flags & flag) == 0; }

void remove_pattern_entries(PeerContext& peer, Send& send) {
  if (!carries_roster_entries(peer.fx.envelope(send)) ||
      !lacks_flag(peer.links.find(send.link), wire::flag_takes_patterns))
    return;
  const std::vector<std::byte> kept = without_pattern_entries(send.body.bytes());
  if (kept.size() < send.body.size()) send.body = kept.empty() ? EventRef{} : peer.slabs.copy(kept);
}

// True: the frame carries an unsigned batch to a peer that cannot take it. The drop is counted.
bool drop_if_unsigned(PeerContext& peer, const Send& send) {
  if (!wire::is_unsigned(send.body.bytes())) return false;
  const LinkInfo* link = peer.links.find(send.link);
  if (!lacks_flag(link, wire::flag_unsigned_topics)) return false;
  const auto topic = wire::topic_of_batch_frame(peer.fx.envelope(send));
  if (!topic) return false;
  peer.fx.drop(DropReason::unsigned_event, *topic, link->peer, wire::view_of(send.body.bytes()).count);
  return true;
}

}  // namespace

void withhold_from_older_peers(PeerContext& peer) {
  bool has_withheld = false;
  for (Send& send : peer.fx.pending_sends()) {
    if (send.body.empty()) continue;
    if (drop_if_unsigned(peer, send)) {
      send.size = 0;
      has_withheld = true;
    } else {
      remove_pattern_entries(peer, send);
    }
  }
  if (has_withheld) std::erase_if(peer.fx.pending_sends(), [](const Send& send) { return send.size == 0; });
}

}  // namespace boato
