// SPDX-License-Identifier: Apache-2.0
// One hop of a roster broadcast. Updates travel down the tree that every member computes from its roster
// (split.hpp). The tree includes all members, whatever their interest, and it uses existing links only.
// Nothing is acknowledged: a member that was missed finds out by a comparison.
#pragma once

#include "overlay/roster/roster_context.hpp"
#include "overlay/wire/roster_messages.hpp"

#include <cstddef>

namespace boato {

// Guests, weak peers, peers that accept no connections, and suspects should not forward for others.
[[nodiscard]] bool fit_to_relay_updates(const Roster& roster, const MemberRecord& member);

// Sends `body` to one linked member in each part of the interval of `m`. `pending_accusations` is the number
// of accusations in the frame that is being handled, which the roster may not show yet.
void forward_roster_broadcast(const RosterContext& ctx, const wire::RosterSpread& m, const EventRef& body,
                              std::size_t pending_accusations, Effects& fx);

}  // namespace boato
