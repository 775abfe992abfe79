// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/monitors/failure_monitor.hpp"

#include "overlay/roster/roster.hpp"
#include "tools/sim/monitors/overlay_survey.hpp"

#include <algorithm>
#include <utility>

namespace boato::sim {

void FailureMonitor::on_start(const SimPeer& peer) {
  const bool restart = peer.process().start > 1;
  restarts_ += restart ? 1 : 0;
  starts_.resize(cluster_.peers.size());
  starts_[peer.index()] = {cluster_.now(), restart};
}

void FailureMonitor::on_ready(const SimPeer& peer) {
  Start& start = starts_[peer.index()];
  if (std::exchange(start.rejoining, false))
    rejoin_times_.add(static_cast<std::uint64_t>((cluster_.now() - start.at).count()));
}

void FailureMonitor::on_crash(const SimPeer& peer) {
  if (!watches_deaths_) return;
  deaths_.died(cluster_.now(), peer.index());
  if (!std::exchange(polling_, true)) scheduler_.after(Deaths::look_every, [this] { poll_rosters(); });
}

void FailureMonitor::on_note(const SimPeer& peer, const Note& note) {
  if (!watches_deaths_) return;
  if (note.counter == Counter::suspicions)
    deaths_.suspected(cluster_.now(),
                      [&](std::uint32_t dead) { return suspects(peer, cluster_.peers[dead]); });
  if (note.counter == Counter::members_gone) count_false_removals(peer);
}

bool FailureMonitor::lists(const SimPeer& member, const SimPeer& other) const {
  return std::ranges::any_of(cluster_.topics, [&](const SimTopic& topic) {
    const Roster* roster = roster_at(member, topic);
    return roster && roster->find(other.id()) != nullptr;
  });
}

bool FailureMonitor::suspects(const SimPeer& member, const SimPeer& other) const {
  return std::ranges::any_of(cluster_.topics, [&](const SimTopic& topic) {
    const Roster* roster = roster_at(member, topic);
    return roster && (roster->suspected(other.id()) || roster->find_gone(other.id()));
  });
}

void FailureMonitor::poll_rosters() {
  std::vector<std::uint32_t> members;
  for (const SimPeer& peer : cluster_.peers)
    if (peer.serving()) members.push_back(peer.index());
  polling_ = deaths_.look(cluster_.now(), members, [this](std::uint32_t member, std::uint32_t dead) {
    return lists(cluster_.peers[member], cluster_.peers[dead]);
  });
  if (polling_) scheduler_.after(Deaths::look_every, [this] { poll_rosters(); });
}

// The member has just removed a peer from a roster. Shortly after a restart, a removal concerns the crash.
void FailureMonitor::count_false_removals(const SimPeer& member) {
  for (const SimTopic& topic : cluster_.topics) {
    const Roster* roster = roster_at(member, topic);
    if (!roster) continue;
    for (const auto& gone : roster->gone()) {
      const SimPeer* peer = cluster_.peers.find_machine(gone.last->id);
      if (!peer || peer->leaving() || cluster_.now() < starts_[peer->index()].at + Deaths::incident) continue;
      if (cluster_.subscriptions.topics(peer->index()).empty() || lists(member, *peer)) continue;
      cluster_.trace.log(member.index(), "lists " + std::to_string(peer->index()) + " no more, which runs");
      deaths_.declared(cluster_.now(), peer->index());
    }
  }
}

}  // namespace boato::sim
