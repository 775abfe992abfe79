// SPDX-License-Identifier: Apache-2.0
// Each spread is a frame for every member, so where all have news at once the frames are the square of their
// number. In a rush news therefore goes towards the first member of the ring, joined with others at each hop
// (a convergecast); whoever has a full frame, or no link to anybody before itself, spreads it. Nobody is
// elected and nothing is agreed: members that differ about the rush or the ring cost frames, and what dies
// with a gatherer is found by comparing, as what dies with any relay.
// In a large roster accusations go all of this way, as to a jury: of the dozens who miss a member three are
// heard by all. One without effect is said again (suspicion.cpp), past the gatherers unless there is a rush.
#include "overlay/base/mutant.hpp"
#include "overlay/roster/roster_machine.hpp"

#include <algorithm>
#include <utility>

namespace boato {

bool RosterMachine::in_rush(Time now) const {
  return now < rush_.until() && roster_.size() >= config_.rush_members && !BOATO_MUTANT(157);
}

bool RosterMachine::gathers(Time now) const {
  const bool for_jury = outbox_.empty() && !insists_ && !BOATO_MUTANT(158);  // 158: each accuses before all
  return in_rush(now) || (for_jury && roster_.size() >= config_.rush_members);
}

const LinkInfo* RosterMachine::gatherer() const {
  const LinkInfo* first = nullptr;
  for (const LinkInfo& link : links_.all()) {
    if (ring_place(link.peer) >= ring_place(first ? first->peer : self_.id) || link.lagging) continue;
    const MemberRecord* member = roster_.find(link.peer);
    const auto accused = [&](const Outweighed& o) {
      return o.what->accused == member->id && o.what->of == member->entry_version();
    };
    if (member && fit_to_relay(*member) && std::ranges::none_of(outweighed_, accused)) first = &link;
  }
  return first;
}

void RosterMachine::hand_up(Time now, const LinkInfo& to, Bytes body, Effects& fx) {
  fx.send(to.id, Flow::control, wire::RosterGather{tag_}, slabs_.copy(body));
  change(RosterChange::Kind::doubted, to.peer, to.id);  // all our news depends on it
  std::erase_if(handed_up_, [&](const HandedUp& h) { return h.at + config_.handed_up_for <= now; });
  for (const AccusationRef& accusation : outbox_accusations_)
    if (handed_up_.size() < config_.handed_up_max) handed_up_.push_back({accusation, to.id, now});
}

// Whatever has killed the accused may have killed the gatherer.
void RosterMachine::on_gatherer_lost(Time now, LinkId link, Effects& fx) {
  std::vector<AccusationRef> lost;
  for (const HandedUp& h : handed_up_)
    if (h.to == link && now < h.at + config_.handed_up_for) lost.push_back(h.what);
  std::erase_if(handed_up_, [&](const HandedUp& h) { return h.to == link; });
  for (AccusationRef& accusation : lost) spread_later(now, std::move(accusation), fx);
}

// It has been answered, or enough others have said the same.
bool RosterMachine::superfluous(const Accusation& accusation) const {
  const MemberRecord* member = roster_.find(accusation.accused);
  if (!member) return roster_.find_gone(accusation.accused) != nullptr;
  if (member->entry_version() != accusation.of) return member->entry_version() > accusation.of;
  if (const Suspect* suspect = roster_.find_suspect(accusation.accused))
    return suspect->accusers.size() >= config_.accusers;
  const auto voices = std::ranges::count_if(outweighed_, [&](const Outweighed& o) {
    return o.what->accused == accusation.accused && o.what->of == accusation.of;
  });
  return std::cmp_greater_equal(voices, config_.accusers);
}

void RosterMachine::on(Time now, const LinkInfo& from, const wire::RosterGather&, Bytes body, Effects& fx) {
  if (phase_ != Phase::joining && phase_ != Phase::ready) return;
  if (!take(now, from, body, fx)) return;
  rush_.on_news(now, batch_.size());
  for (const RecordRef& record : batch_) spread_later(now, record, fx);
  merge_batch(now, Source::spread, from.id, fx);
  for (const AccusationRef& accusation : heard_) {
    if (superfluous(*accusation)) continue;
    spread_later(now, accusation, fx);
    hear(now, accusation, Source::spread, from.id, fx);
  }
  heard_.clear();
  bury_condemned(now, fx);
}

}  // namespace boato
