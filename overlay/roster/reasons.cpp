// SPDX-License-Identifier: Apache-2.0
// Whoever shows an entry that counts no more is told why: its leaving entry, or what its accusers have
// signed. Many to a page, for after a mass death one comparison shows hundreds.
#include "overlay/roster/roster_machine.hpp"
#include "overlay/wire/records.hpp"

#include <utility>

namespace boato {

// `with_entry`: they have an older entry, for which the reasons do not count.
void RosterMachine::add_reasons(LinkId link, const Gone& gone, Effects& fx, bool with_entry) {
  if ((gone.last->flags & wire::flag_leaving) != 0)
    add_reasons(link, gone.last, {}, fx);
  else if (gone.accusers.size() > 0)
    add_reasons(link, with_entry ? gone.last : nullptr, gone.accusers, fx);
}

void RosterMachine::add_reasons(LinkId link, const MemberRecord* entry, const Accusers& accusers,
                                Effects& fx) {
  const auto add = [&](Bytes statement) {
    if (reasons_count_ == wire::roster_statements_max ||
        reasons_.size() + statement.size() > wire::roster_body_bytes_max)
      send_reasons(link, fx);
    reasons_.insert(reasons_.end(), statement.begin(), statement.end());
    ++reasons_count_;
  };
  if (entry) add(entry->statement());
  for (const Accusation* accusation : accusers.by)
    if (accusation) add(accusation->statement);
}

void RosterMachine::send_reasons(LinkId link, Effects& fx) {
  if (std::exchange(reasons_count_, 0) == 0) return;
  fx.send(link, Flow::repair, wire::RosterPage{tag_, 1, 1}, slabs_.copy(std::exchange(reasons_, {})));
}

}  // namespace boato
