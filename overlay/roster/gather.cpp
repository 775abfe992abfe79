// SPDX-License-Identifier: Apache-2.0
// Each spread is a frame for every member, so where all have news at once the frames are the square of their
// number. In a rush news therefore goes towards the first member of the ring, joined with others at each hop
// (a convergecast); whoever has a full frame, or no link to anybody before itself, spreads it. Nobody is
// elected and nothing is agreed: members that differ about the rush or the ring cost frames, and what dies
// with a gatherer is found by comparing, as what dies with any relay.
#include "overlay/base/mutant.hpp"
#include "overlay/roster/roster_machine.hpp"

namespace boato {

bool RosterMachine::in_rush(Time now) const {
  return now < rush_.until() && roster_.size() >= config_.rush_members && !BOATO_MUTANT(157);
}

const LinkInfo* RosterMachine::gatherer() const {
  const LinkInfo* first = nullptr;
  for (const LinkInfo& link : links_.all()) {
    if (ring_place(link.peer) >= ring_place(first ? first->peer : self_.id) || link.lagging) continue;
    if (const MemberRecord* member = roster_.find(link.peer); member && fit_to_relay(*member)) first = &link;
  }
  return first;
}

void RosterMachine::on(Time now, const LinkInfo& from, const wire::RosterGather&, Bytes body, Effects& fx) {
  if (phase_ != Phase::joining && phase_ != Phase::ready) return;
  if (!take(now, from, body, fx)) return;
  rush_.on_news(now, batch_.size() + heard_.size());
  for (const RecordRef& record : batch_) spread_later(now, record, fx);
  merge_batch(now, Source::spread, from.id, fx);
  for (const AccusationRef& accusation : heard_) {
    if (roster_.find_gone(accusation->accused)) continue;  // enough have said so
    spread_later(now, accusation, fx);
    hear(now, accusation, Source::spread, from.id, fx);
  }
  heard_.clear();
}

}  // namespace boato
