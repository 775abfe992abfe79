// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/fleet/stop_guard.hpp"

#include "overlay/core/base/topic_state.hpp"

#include <algorithm>
#include <chrono>

namespace boato {
namespace {

// A replica that hangs looks like one that is catching up, so it is not awaited for long.
constexpr Duration stop_answer_within = std::chrono::seconds{2};
// Two stopping replicas that propose again at once would each cancel the other's ballot.
constexpr Duration rescue_pause_least = std::chrono::milliseconds{50},
                   rescue_pause_max = std::chrono::seconds{1};

}  // namespace

bool StopGuard::stays_up(const PeerId& replica) const {
  const LinkInfo* link = peer_.links.find(replica);
  const NodeEntry* node = peer_.nodes.find(replica);
  return link && (!node || node->phase == wire::NodePhase::running || node->incarnation < link->incarnation);
}

std::optional<StopRisk> StopGuard::risk_without(Time now, const TopicRecord& record, const PeerId& node,
                                                Time since) {
  const CatchUpSurvey::Tally tally = survey_.poll(now, record, since);
  StopRisk risk{record.name, 0, record.replicas.quorum(), {}};
  for (const PeerId& replica : record.replicas.voters()) {
    if (replica == node) continue;
    const bool has_data =
        std::ranges::count(tally.caught_up, replica) + std::ranges::count(tally.untold, replica) > 0;
    if (has_data && (replica == peer_.self.id || stays_up(replica)))
      ++risk.ready;
    else
      risk.missing.push_back(replica);
  }
  return risk.ready < risk.needed ? std::optional{std::move(risk)} : std::nullopt;
}

std::vector<StopRisk> StopGuard::check(Time now, const PeerId& node, Time since) {
  std::vector<StopRisk> risks;
  peer_.directory.each([&](const TopicRecord& record) {
    // New replicas copy from the former ones.
    if (!record.replicas.has(node) && !record.former().has(node)) return;
    std::optional<StopRisk> risk = risk_without(now, record, node, since);
    if (!risk || (!record.replicas.has(node) && risk->ready > 0)) return;
    risk->may_end = risk->ready + risk->missing.size() >= risk->needed;
    risks.push_back(std::move(*risk));
  });
  return risks;
}

// The replicas that are current must intersect every quorum.
std::optional<std::string> StopGuard::obstacle_to_refill(Time now, Time since) {
  std::optional<std::string> obstacle;
  if (peer_.membership.active().empty() || !peer_.bootstrapped()) obstacle = "no other node is reachable";
  peer_.directory.each([&](const TopicRecord& record) {
    if (record.contract.durability != Durability::disk ||
        (!record.replicas.has(peer_.self.id) && !record.former().has(peer_.self.id)))
      return;
    const auto risk = risk_without(now, record, peer_.self.id, since);
    if (!risk || risk->ready + risk->needed > record.replicas.size()) return;
    obstacle = risk->missing.empty() ? "this node is the only replica of " + record.name
                                     : "the replicas of " + record.name + " on " +
                                           peer_.nodes.names_of(risk->missing) + " are down or behind";
  });
  return obstacle;
}

// Empty if the topic has no quorum that could decide a change, or if no peer is spare.
std::optional<wire::ReplicaSet> StopGuard::rescue(Time now, const TopicRecord& record) const {
  std::vector<PeerId> linked, down;
  for (const PeerId& replica : record.replicas.voters())
    if (replica != peer_.self.id) (peer_.links.find(replica) ? linked : down).push_back(replica);
  if (linked.size() + 1 < record.replicas.quorum()) return std::nullopt;
  const std::vector<PeerId> spares =
      placer_.spares(now, record, std::max<std::size_t>(down.size(), 1), linked);
  if (spares.empty()) return std::nullopt;
  std::vector<PeerId> next = linked;
  next.insert(next.end(), spares.begin(), spares.end());
  if (!down.empty()) next.push_back(peer_.self.id);
  next.insert(next.end(), down.begin(), down.end());
  next.resize(record.replicas.size());
  return wire::ReplicaSet{next};
}

// A proposal waits for its members, so it must be replaced when one of them ends. A stopping replica still
// votes, but a stopping newcomer takes no topic.
std::size_t StopGuard::count_available(const TopicRecord& record, const wire::ReplicaSet& proposed) const {
  return static_cast<std::size_t>(std::ranges::count_if(proposed.voters(), [&](const PeerId& id) {
    const NodeEntry* newcomer = record.replicas.has(id) ? nullptr : peer_.nodes.find(id);
    return newcomer ? newcomer->up() && newcomer->phase == wire::NodePhase::running
                    : peer_.links.find(id) != nullptr;
  }));
}

std::vector<StopRisk> StopGuard::advance(Time now) {
  began_ = std::min(began_, now);
  peer_.handing_over = true;
  std::vector<StopRisk> risks;
  for (const auto& topic : topics_.all()) {
    const TopicRecord* record = topic->is_channel() ? nullptr : peer_.directory.find(topic->tag);
    if (!record || !topic->replica() || !topic->replication->succession) continue;
    const bool is_named = record->replicas.has(peer_.self.id);
    if (!is_named && !record->former().has(peer_.self.id)) continue;
    std::optional<StopRisk> risk = risk_without(now, *record, peer_.self.id, began_);
    if (!risk) continue;
    const auto up = static_cast<std::size_t>(std::ranges::count_if(
        record->replicas.voters(), [&](const PeerId& replica) { return stays_up(replica); }));
    if (up >= risk->needed) {
      risk->is_handover = rescued_.contains(topic->tag) || (!is_named && risk->ready == 0);
      risk->may_end = risk->is_handover || now - began_ < stop_answer_within;
    } else if (!is_named) {
      continue;
    } else if (const auto next = rescue(now, *record)) {
      risk->may_end = risk->is_handover = true;
      Succession& succession = *topics_.edit(*topic).replication->succession;
      Rescue& proposed = rescued_[topic->tag];
      const bool is_outdated = proposed.replaces != record->configuration() ||
                               proposed.available != count_available(*record, proposed.replicas);
      if (succession.proposing()) proposed.retry_at = now + peer_.rng.jitter(proposed.pause);
      if (topic->replication->is_whole() &&
          (is_outdated || (!succession.proposing() && now >= proposed.retry_at))) {
        proposed = {record->configuration(), *next, count_available(*record, *next),
                    is_outdated ? rescue_pause_least : std::min(2 * proposed.pause, rescue_pause_max)};
        succession.propose_now(now, *next, peer_.fx);
      }
    }
    risks.push_back(std::move(*risk));
  }
  return risks;
}

}  // namespace boato
