// SPDX-License-Identifier: Apache-2.0
// Turns the roster changes of one topic into the statuses `member_joined` and `member_left`. They follow
// Member::receives, so it remembers what each member received before. Loop thread only.
#pragma once

#include <boato/event.hpp>

#include "node/engine/publish/receivers.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace boato {

class MemberEvents {
 public:
  // A member's interest before and after a change.
  struct Change {
    std::string before, after;

    // `one_of` is as for may_receive().
    [[nodiscard]] std::optional<Status::Kind> status_for(std::string_view one_of) const {
      const bool receives = may_receive(after, one_of);
      if (receives == may_receive(before, one_of)) return std::nullopt;
      return receives ? Status::Kind::member_joined : Status::Kind::member_left;
    }
  };

  explicit MemberEvents(const Roster& roster) {
    for (const RingMember& member : roster.all()) update(roster, member.record->id);
  }

  Change update(const Roster& roster, const PeerId& peer) {
    const MemberRecord* member = roster.find(peer);
    Change change{std::string{interest_nothing},
                  std::string{member ? member->interest_text() : interest_nothing}};
    if (auto known = interests_.extract(peer)) change.before = std::move(known.mapped());
    if (change.after != interest_nothing) interests_.emplace(peer, change.after);
    return change;
  }

 private:
  std::map<PeerId, std::string> interests_;
};

}  // namespace boato
