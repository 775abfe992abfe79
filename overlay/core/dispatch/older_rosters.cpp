// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/dispatch/older_rosters.hpp"

#include "overlay/roster/pattern_entry.hpp"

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

}  // namespace

void withhold_pattern_entries(PeerContext& peer) {
  for (Send& send : peer.fx.pending_sends()) {
    if (send.body.empty() || !carries_roster_entries(peer.fx.envelope(send))) continue;
    const LinkInfo* link = peer.links.find(send.link);
    if (!link || (link->flags & wire::flag_takes_patterns) != 0) continue;
    const std::vector<std::byte> kept = without_pattern_entries(send.body.bytes());
    if (kept.size() < send.body.size()) send.body = kept.empty() ? EventRef{} : peer.slabs.copy(kept);
  }
}

}  // namespace boato
