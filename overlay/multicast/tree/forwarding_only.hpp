// SPDX-License-Identifier: Apache-2.0
// Decides whether a member may acknowledge a batch that it only forwards.
#pragma once

#include "overlay/multicast/base/context.hpp"
#include "overlay/wire/batch.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>

namespace boato {

[[nodiscard]] inline bool is_guest_outside(const MulticastContext& context, const LinkInfo& from) {
  return (from.flags & wire::flag_guest) != 0 && !context.roster.find(from.peer);
}

// A guest of release 0.1.0 or without a relay cannot, and depends on this member.
[[nodiscard]] inline bool guest_reaches_receivers(const MulticastContext& context, const LinkInfo& from) {
  const bool relayed = from.relays > 0 || (context.self.flags & wire::flag_relay) != 0;
  return (from.flags & wire::flag_circuits) != 0 &&
         std::ranges::all_of(context.receivers(), [&](const RingMember& member) {
           return member.record->dialable && (relayed || (member.record->flags & wire::flag_no_inbound) == 0);
         });
}

// True if the sender is the publisher, and must not count this member as a holder. A member sends to one that
// no longer receives while its roster is out of date.
[[nodiscard]] inline bool only_forwards_for(const MulticastContext& context, const LinkInfo& from,
                                            const EventRef& bytes, bool taking) {
  if (is_guest_outside(context, from)) {
    const MemberRecord* own = context.roster.find(context.self.id);
    if (taking && own && own->interest != Interest::nothing) return false;
    return (context.reliable && !taking) || guest_reaches_receivers(context, from);
  }
  if (taking || !context.roster.find(from.peer)) return false;
  const auto batch = wire::parse_batch(bytes.bytes(), context.config.payload_max);
  return batch && batch->publisher == from.peer;
}

}  // namespace boato
