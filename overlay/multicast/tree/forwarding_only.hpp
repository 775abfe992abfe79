// SPDX-License-Identifier: Apache-2.0
// Decides whether a member may acknowledge a batch that it only forwards.
#pragma once

#include "overlay/multicast/base/context.hpp"
#include "overlay/wire/batch.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>

namespace boato {

// True if this member would only forward the batch, and the guest can reach every receiver itself. Peers of
// release 0.1.0 and peers without a relay cannot, and depend on the acknowledgement.
[[nodiscard]] inline bool sends_guest_to_receivers(const MulticastContext& context, const LinkInfo& from,
                                                   bool taking) {
  constexpr std::uint32_t relayed_guest = wire::flag_guest | wire::flag_circuits;
  if ((from.flags & relayed_guest) != relayed_guest || context.roster.find(from.peer)) return false;
  const MemberRecord* own = context.roster.find(context.self.id);
  if (taking && own && own->interest != Interest::nothing) return false;
  const bool relayed = from.relays > 0 || (context.self.flags & wire::flag_relay) != 0;
  return std::ranges::all_of(context.receivers(), [&](const RingMember& member) {
    return member.record->dialable && (relayed || (member.record->flags & wire::flag_no_inbound) == 0);
  });
}

// True if the sender is the publisher, must not count this member as a holder, and can do without it. A
// member sends to one that no longer receives while its roster is out of date.
[[nodiscard]] inline bool only_forwards_for(const MulticastContext& context, const LinkInfo& from,
                                            const EventRef& bytes, bool taking) {
  if (taking || !context.roster.find(from.peer)) return sends_guest_to_receivers(context, from, taking);
  const auto batch = wire::parse_batch(bytes.bytes(), context.config.payload_max);
  return batch && batch->publisher == from.peer;
}

}  // namespace boato
