// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/interest/topic_interest.hpp"
#include "overlay/roster/roster.hpp"

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace boato {

// Whether a member may take events of a topic. `one_of`: the topic, if its domain has others, whose members
// are the same; empty: all members are its own.
[[nodiscard]] inline bool may_receive(std::string_view interest_text, std::string_view one_of) {
  if (interest_text == interest_nothing) return false;
  if (one_of.empty() || one_of.ends_with('#') || interest_text == interest_everything) return true;
  const auto interest = Predicate::parse(interest_text);
  return !interest || reaches(*interest, one_of);
}

[[nodiscard]] inline bool may_receive(const MemberRecord& member, std::string_view one_of) {
  return may_receive(member.interest_text(), one_of);
}

// Others than this peer.
[[nodiscard]] inline std::size_t other_receivers(const Roster* roster, const PeerId& self,
                                                 std::string_view one_of) {
  if (!roster) return 0;
  const auto receives = [&](const RingMember& m) {
    return m.record->id != self && may_receive(*m.record, one_of);
  };
  return static_cast<std::size_t>(std::ranges::count_if(roster->receivers(), receives) +
                                  std::ranges::count_if(roster->receiving_leaves(), receives));
}

}  // namespace boato
