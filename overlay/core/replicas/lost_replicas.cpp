// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/replicas/lost_replicas.hpp"

#include "overlay/core/base/address_evidence.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/membership/amendments.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/sequencer/order_voter.hpp"

#include <algorithm>

namespace boato {
namespace {

bool has_said_farewell(const TopicState& topic, const TopicRecord& record, const PeerId& voter) {
  return !topic.members().find(voter) &&
         (std::ranges::count(record.farewells, voter, &TopicContact::peer) > 0 ||
          std::ranges::any_of(topic.members().gone(), [&](const Gone& gone) {
            return gone.last->id == voter && (gone.last->flags & wire::flag_leaving) != 0;
          }));
}

// A record in memory can outlast every register that has listed its replica. No node then reports that
// replica's end, and its farewell is the only evidence.
bool has_left_unlisted(Time now, const PeerContext& peer, const TopicState& topic, const TopicRecord& record,
                       const PeerId& replica) {
  return !topic.on_disk() && peer.self.role != NodeRole::program && !peer.nodes.find(replica) &&
         !peer.reach.is_out_of_touch(now) && has_said_farewell(topic, record, replica);
}

bool seems_lost(Time now, const PeerContext& peer, const TopicState& topic, const TopicRecord& record,
                const PeerId& replica) {
  const Time since = topic.replication->links.vacant_since(replica);
  return (since != never && now - since >= peer.config.replication.succession.replace_after) ||
         successor_at(peer, replica, record.addresses_of(replica)) || peer.nodes.is_gone(replica) ||
         has_left_unlisted(now, peer, topic, record, replica);
}

// The log may name a voter that the topic's record does not name yet. If it has restarted, it votes only when
// it has copied the topic again, which needs a majority that may no longer exist.
std::vector<PeerId> with_lost_newcomers(std::vector<PeerId> lost, const PeerContext& peer,
                                        const TopicState& topic) {
  const auto is_lost = [&](const Seat& seat) {
    const LinkInfo* link = peer.links.find(seat.peer);
    return link ? link->incarnation != seat.life : peer.nodes.is_gone(seat.peer);
  };
  if (const Seats* newest = topic.voter() ? topic.voter()->newest_configuration() : nullptr)
    for (const Seat& seat : newest->voters)
      if (!topic.replication->set.has(seat.peer) && is_lost(seat)) lost.push_back(seat.peer);
  return lost;
}

// A voter that has said farewell has lost its log in memory, so a new log need not wait for it. A restart
// usually brings it back sooner.
void add_departed_voters(Time now, const PeerContext& peer, const TopicState& topic,
                         const TopicRecord& record, std::vector<PeerId>& lost) {
  constexpr Duration restart_within = std::chrono::seconds{15};
  const auto since = topic.voter() ? topic.voter()->view().waits_since : std::nullopt;
  if (!since || now - *since < restart_within) return;
  for (const PeerId& voter : topic.replication->set.voters())
    if (!peer.links.find(voter) && std::ranges::count(lost, voter) == 0 &&
        has_said_farewell(topic, record, voter))
      lost.push_back(voter);
}

// The former replicas have lost their majority before any present one had copied the topic from them.
bool has_lost_former_majority(const PeerContext& peer, const TopicState& topic) {
  const auto is_gone = [&](const PeerId& replica) {
    return !peer.links.find(replica) && peer.nodes.is_gone(replica);
  };
  return !topic.replication->is_whole() && !topic.replication->lost && topic.history_server &&
         topic.history_server->transfer && topic.history_server->transfer->witnesses().are_exhausted(is_gone);
}

}  // namespace

void review_lost_replicas(Time now, PeerContext& peer, TopicState& topic, const ReplicaManager& replicas) {
  Replication& r = *topic.replication;
  const TopicRecord* record = peer.directory.find(topic.tag);
  if (!record || record->configuration() != r.number || peer.leaving) return;
  std::vector<PeerId> lost, overdue;
  std::optional<PeerId> survivor;  // the first reachable replica
  std::size_t reachable = 0;
  for (const PeerId& replica : r.set.voters()) {
    if (replica == peer.self.id || peer.links.find(replica)) {
      if (!survivor) survivor = replica;
      ++reachable;
    } else if (seems_lost(now, peer, topic, *record, replica)) {
      // A majority of the replicas may give up an overdue one. A minority needs proof that it has ended.
      overdue.push_back(replica);
      if (peer.nodes.is_gone(replica) || !may_return(peer, replica)) lost.push_back(replica);
      if (r.succession) r.succession->on_gone(now, replica);
    }
  }
  // A disk may return, so only an operator recovers a disk topic.
  if (topic.on_disk() || !peer.bootstrapped()) return;
  std::vector<PeerId> absent = with_lost_newcomers(reachable >= r.set.quorum() ? overdue : lost, peer, topic);
  add_departed_voters(now, peer, topic, *record, absent);
  if (!absent.empty() && topic.voter() && r.set.has(peer.self.id) && topic.voter()->is_deadlocked(absent)) {
    survivor = peer.self.id;
  } else if (r.set.size() - lost.size() >= r.set.quorum() && !has_lost_former_majority(peer, topic)) {
    return;
  } else if (lost.size() == r.set.size()) {
    const wire::ReplicaSet chosen = replicas.placer().choose(now, *record, 1);
    if (chosen.empty()) return;
    survivor = chosen.voters().front();
  } else if (survivor != peer.self.id) {
    return;
  }
  peer.directory.configure(now, topic.tag, sign_recovery(peer.self, *record, *survivor), peer.active_links(),
                           peer.fx);
}

}  // namespace boato
