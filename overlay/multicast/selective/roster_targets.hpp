// SPDX-License-Identifier: Apache-2.0
// Which members of a topic the predicates of targets take: each of the last few is asked of a member once,
// and again only when the member's entry changes, so an event whose target was seen lately costs a look at a
// list. Told of each change by who follows the roster. Knows attributes; does not know interests or events.
// Invariant: every list is in order, and has the members that learn() named and forget() did not.
#pragma once

#include "overlay/roster/member.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

class RosterTargets {
 public:
  void learn(const RingMember& member);
  void forget(std::uint64_t place);

  // By rising place, of these members. Valid until the next call.
  [[nodiscard]] std::span<const std::uint64_t> places(std::string_view where,
                                                      std::span<const RingMember> members);
  [[nodiscard]] bool takes(std::string_view where, const RingMember& member) const;

 private:
  static constexpr std::size_t known_max = 16;  // x 8 B for each member that is taken
  struct Known {
    std::string where;
    std::vector<std::uint64_t> places;
  };
  std::vector<Known> known_;
  std::size_t next_ = 0;  // to make room
};

}  // namespace boato
