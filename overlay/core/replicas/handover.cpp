// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/replicas/handover.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>

namespace boato {
namespace {

bool has_caught_up(const TopicState& topic) {
  if (!topic.replica() || !topic.replication->is_whole()) return false;
  if (!topic.ordering) return true;
  return topic.voter() && topic.voter()->has_committed_slot() && topic.channel().replication->is_whole();
}

}  // namespace

std::vector<HandoverStep> Handover::advance(Time now) {
  using State = HandoverStep::State;
  peer_.handing_over = true;
  std::vector<HandoverStep> steps;
  for (const auto& topic : topics_.all()) {
    if (topic->is_channel() || !topic->replica()) continue;
    const Replication& r = *topic->replication;
    const bool named = r.set.has(peer_.self.id);
    // A replica that was replaced earlier may still have data that the new ones lack.
    Progress& progress = progress_.try_emplace(topic->tag, Progress{r.set.size(), 0, {}}).first->second;
    State state = State::deciding;
    if (named && !has_successor(*topic))
      state = State::no_successor;
    else if (r.links.reachable() < r.set.quorum())
      state = State::no_quorum;
    else if (!named)
      state = confirm(*topic, progress) ? State::done : State::copying;
    steps.push_back({topic->name, state, progress.replicas_before, r.set.size()});
  }
  if (std::ranges::count(steps, State::no_successor, &HandoverStep::state) == 0) set_resigning(now, true);
  return steps;
}

void Handover::cancel(Time now) {
  peer_.handing_over = false;
  progress_.clear();
  set_resigning(now, false);
}

void Handover::set_resigning(Time now, bool resigning) {
  for (const auto& topic : topics_.all()) {
    if (!topic->replication || !topic->replication->succession) continue;
    topics_.edit(*topic).replication->succession->set_resigning(now, resigning);
  }
}

bool Handover::has_successor(const TopicState& topic) const {
  return replicas_.choose(topic.id, topic.contract()).size() >= std::max(topic.contract().min_replicas, 1U);
}

// Every reachable replica must confirm. Nodes of release 0.1.0 cannot, so at least one other replica must.
bool Handover::confirm(const TopicState& topic, Progress& progress) {
  const Replication& r = *topic.replication;
  if (std::exchange(progress.configuration, r.number) != r.number) progress.confirmed.clear();
  bool all = !progress.confirmed.empty();
  for (const PeerId& replica : r.set.voters()) {
    const LinkInfo* link = peer_.links.find(replica);
    if (!link || (link->flags & wire::flag_lifecycle) == 0 ||
        std::ranges::count(progress.confirmed, replica) > 0)
      continue;
    peer_.fx.send(link->id, Flow::control, wire::TransferQuery{topic.tag, r.number});
    all = false;
  }
  return all;
}

void Handover::on(const LinkInfo& from, const wire::TransferQuery& message) {
  const TopicState* topic = topics_.find(message.topic);
  if (topic && has_caught_up(*topic) && topic->replication->number == message.configuration)
    peer_.fx.send(from.id, Flow::control, wire::TransferDone{message.topic, message.configuration});
}

void Handover::on(const LinkInfo& from, const wire::TransferDone& message) {
  const auto at = progress_.find(message.topic);
  if (at == progress_.end() || at->second.configuration != message.configuration) return;
  if (std::ranges::count(at->second.confirmed, from.peer) == 0) at->second.confirmed.push_back(from.peer);
}

}  // namespace boato
