// SPDX-License-Identifier: Apache-2.0
// The request for a link to a member, with what its roster entry says about reaching it.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/roster/member.hpp"

namespace boato {

[[nodiscard]] DialWish dial_member(const MemberRecord& member, bool awaited = false);
// `statement` is a signed roster entry that has been checked, such as a topic's contact.
[[nodiscard]] DialWish dial_member(Bytes statement);

}  // namespace boato
