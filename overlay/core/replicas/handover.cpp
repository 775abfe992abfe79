// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/replicas/handover.hpp"

#include "overlay/core/base/topic_state.hpp"

#include <algorithm>

namespace boato {

std::vector<HandoverStep> Handover::advance(Time now) {
  using State = HandoverStep::State;
  peer_.handing_over = true;
  std::vector<HandoverStep> steps;
  for (const auto& topic : topics_.all()) {
    const TopicRecord* record = peer_.directory.find(topic->tag);
    if (!record || !topic->replica()) continue;
    const Replication& r = *topic->replication;
    const bool named = r.set.has(peer_.self.id);
    // A replica that was replaced earlier may still have data that the new ones lack.
    const std::size_t before = replicas_before_.try_emplace(topic->tag, r.set.size()).first->second;
    State state = State::deciding;
    if (named && !has_successor(now, *record))
      state = State::no_successor;
    else if (r.links.reachable() < r.set.quorum())
      state = State::no_quorum;
    else if (!named)
      state = is_confirmed(now, *record) ? State::done : State::copying;
    steps.push_back({topic->name, state, before, r.set.size()});
  }
  if (std::ranges::count(steps, State::no_successor, &HandoverStep::state) == 0) set_resigning(now, true);
  complete_ = std::ranges::all_of(steps, [](const HandoverStep& step) { return step.state == State::done; });
  return steps;
}

void Handover::cancel(Time now) {
  peer_.handing_over = false;
  replicas_before_.clear();
  complete_ = false;
  set_resigning(now, false);
}

void Handover::set_resigning(Time now, bool resigning) {
  for (const auto& topic : topics_.all()) {
    if (!topic->replication || !topic->replication->succession) continue;
    topics_.edit(*topic).replication->succession->set_resigning(now, resigning);
  }
}

bool Handover::has_successor(Time now, const TopicRecord& record) const {
  return placer_.choose(now, record, record.contract.replicas).size() >=
         std::max(record.contract.min_replicas, 1U);
}

// A quorum and every reachable new replica must confirm. Nodes of release 0.1.0 cannot, so at least one other
// replica must.
bool Handover::is_confirmed(Time now, const TopicRecord& record) {
  const CatchUpSurvey::Tally tally = survey_.poll(now, record, Time{});
  return !tally.caught_up.empty() &&
         tally.caught_up.size() + tally.untold.size() >= record.replicas.quorum() &&
         std::ranges::all_of(tally.lagging,
                             [&](const PeerId& replica) { return record.former().has(replica); });
}

}  // namespace boato
