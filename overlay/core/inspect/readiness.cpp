// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/inspect/readiness.hpp"

#include "overlay/core/base/address_evidence.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/base/topic_table.hpp"
#include "overlay/core/replicas/lost_replicas.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/sequencer/order_voter.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>

namespace boato {

namespace {

std::size_t linked_replicas(const PeerContext& peer, const TopicRecord& record) {
  return static_cast<std::size_t>(std::ranges::count_if(
      record.replicas.voters(), [&](const PeerId& replica) { return peer.links.find(replica) != nullptr; }));
}

// This peer runs in the place of a replica, and the other replicas will replace that one now.
std::optional<Recovery> pending_replacement(const PeerContext& peer, const TopicRecord& record) {
  const bool disk = record.contract.durability == Durability::disk;
  if (disk && (peer.self.flags & wire::flag_storage) == 0) return std::nullopt;
  if (record.replicas.size() == 1 || record.replicas.has(peer.self.id) ||
      std::ranges::none_of(record.replicas.voters(), [&](const PeerId& replica) {
        return successor_at(peer, replica, record.addresses_of(replica)) == peer.self.id;
      }))
    return std::nullopt;
  const std::size_t reachable = linked_replicas(peer, record);
  return Recovery{record.name, reachable, record.replicas.size(), reachable >= record.replicas.quorum()};
}

}  // namespace

bool replicas_have_accepted(const PeerContext& peer, const TopicState& topic) {
  if (!topic.replication) return true;
  const wire::ReplicaSet& set = topic.replication->set;
  const auto accepted = std::ranges::count_if(set.voters(), [&](const PeerId& replica) {
    if (replica == peer.self.id) return topic.replica();
    const MemberRecord* member = topic.members().find(replica);
    return member && (member->flags & wire::flag_replica) != 0;
  });
  // A voter that misses the start of the log needs the others' help, so all that are up are awaited.
  const auto absent = std::ranges::count_if(set.voters(), [&](const PeerId& replica) {
    if (replica == peer.self.id || peer.links.find(replica)) return false;
    // The register does not list programs. One that holds a replica in memory was linked when it was chosen.
    return peer.nodes.find(replica) ? peer.nodes.is_absent(replica) : !topic.on_disk();
  });
  return static_cast<std::size_t>(accepted) >= set.quorum() &&
         (!topic.ordering || static_cast<std::size_t>(accepted + absent) >= set.size());
}

std::vector<Recovery> pending_recoveries(Time now, const PeerContext& peer, const TopicTable& topics) {
  std::vector<Recovery> pending;
  for (const auto& topic : topics.all()) {
    if (topic->is_channel() || !topic->replica() || !topic->replication->set.has(peer.self.id)) continue;
    const Replication& r = *topic->replication;
    Recovery recovery{topic->name, r.links.reachable(), r.set.size()};
    const OrderVoter* voter = topic->voter();
    recovery.state = replica_state(now, *topic);
    if (recovery.reachable < r.set.quorum()) {
      recovery.progressing = false;
    } else if (!r.is_whole() || (topic->ordering && !topic->channel().replication->is_whole())) {
      // A state transfer may wait for all replicas. After the loss of a majority, it waits for an operator.
      const auto& transfer = topic->history_server->transfer;
      recovery.progressing = recovery.reachable == r.set.size() && !(transfer && transfer->needs_recovery());
    } else if (voter && !voter->has_committed_slot()) {
      // Without a log that gives it a voter slot, it needs all voters to start one.
      recovery.progressing = voter->view().generation > 0 || recovery.reachable == r.set.size();
    } else if (!recovery.state.is_current()) {
      recovery.progressing = true;
    } else {
      continue;
    }
    if (recovery.state.missing > 0 && recovery.reachable > 1) recovery.progressing = true;
    if (!recovery.state.can_store) recovery.progressing = false;
    pending.push_back(std::move(recovery));
  }
  peer.directory.each([&](const TopicRecord& record) {
    if (const std::size_t reachable = 1 + linked_replicas(peer, record);
        reachable < record.replicas.quorum() && peer.unopened.contains(record.tag))
      pending.push_back({record.name, reachable, record.replicas.size(), false});
    if (auto replacement = pending_replacement(peer, record)) pending.push_back(std::move(*replacement));
  });
  return pending;
}

std::vector<UnreachableMember> unreachable_members(Time now, const PeerContext& peer,
                                                   const TopicTable& topics) {
  std::vector<UnreachableMember> members;
  for (const PeerId& id : peer.membership.dial_failures().lasting(now))
    for (const auto& topic : topics.all()) {
      const MemberRecord* member = !topic->is_channel() ? topic->members().find(id) : nullptr;
      if (!member) continue;
      members.push_back({id, topic->name, member->addresses()});
      break;
    }
  return members;
}

}  // namespace boato
