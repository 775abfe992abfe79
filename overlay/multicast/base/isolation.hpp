// SPDX-License-Identifier: Apache-2.0
// Decides whether a publisher that sees no receiver may conclude that there is none.
#pragma once

#include "overlay/multicast/base/context.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>

namespace boato {

// True if the peer is cut off from its overlay. Events then stay unacknowledged. A first node counts as cut
// off only while it has a dead receiver, because it may just be alone. A receiver that left, or that has
// restarted and is linked again, does not count.
[[nodiscard]] inline bool may_miss_receivers(const MulticastContext& context, Time now) {
  if (context.retention == Duration{0}) return false;
  if (context.isolated_until != nullptr && now < *context.isolated_until) return true;
  if (context.cut_off == nullptr || !*context.cut_off) return false;
  return std::ranges::any_of(context.roster.gone(), [&](const Gone& gone) {
    const MemberRecord& member = *gone.last;
    if ((member.flags & wire::flag_leaving) != 0 || !context.receives(member) ||
        now - gone.since >= context.retention)
      return false;
    const LinkInfo* link = context.links.find(member.id);
    return !link || link->incarnation <= member.incarnation;
  });
}

// True if this peer is cut off and knows no subscriber for a leaf's events. It would give its own events no
// receipt then, and gives the leaf none either.
[[nodiscard]] inline bool is_dead_end_for(const MulticastContext& context, const LinkInfo& leaf, Time now) {
  return !context.replicas && leaf.leads_to_leaf() && may_miss_receivers(context, now) &&
         std::ranges::none_of(context.roster.all(), [&](const RingMember& member) {
           return member.record->id != leaf.peer && member.record->subscribes();
         });
}

}  // namespace boato
