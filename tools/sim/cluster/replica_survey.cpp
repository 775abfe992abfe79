// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/cluster/replica_survey.hpp"

#include "overlay/core/inspect/topic_view.hpp"
#include "overlay/membership/directory.hpp"

#include <algorithm>

namespace boato::sim {

const TopicRecord* ReplicaSurvey::record(const SimTopic& topic) const {
  if (!topic.created) return nullptr;
  const TopicRecord* newest = nullptr;
  for (const SimPeer& peer : peers_)
    if (const TopicRecord* found = peer.up() ? peer.core().directory().find(topic.tag) : nullptr;
        found && (!newest || (found->genesis_hash == newest->genesis_hash &&
                              found->configuration() > newest->configuration())))
      newest = found;
  return newest;
}

bool ReplicaSurvey::stores(const SimPeer& peer, const SimTopic& topic) const {
  const TopicRecord* found = record(topic);
  if (!found || found->replicas.empty()) return false;
  if (found->contract.durability == Durability::memory) {
    const auto view = peer.up() ? peer.core().topic(found->tag) : std::nullopt;
    return found->replicas.has(peer.id()) || (view && view->keeps);
  }
  const Disk* disk = disks_.find(peer.index());
  return disk && (found->replicas.has(peer.id()) || disk->keeps(found->id));
}

bool ReplicaSurvey::has_current_record(const SimPeer& peer, const SimTopic& topic) const {
  const TopicRecord* own = peer.core().directory().find(topic.tag);
  return own && std::ranges::none_of(peers_, [&](const SimPeer& other) {
           const TopicRecord* theirs = other.up() ? other.core().directory().find(own->tag) : nullptr;
           return theirs && (theirs->genesis_hash != own->genesis_hash ||
                             theirs->configuration() > own->configuration());
         });
}

bool ReplicaSurvey::all_disks_wiped(const SimTopic& topic) const {
  const TopicRecord* found = record(topic);
  return found && std::ranges::all_of(found->replicas.voters(), [&](const PeerId& voter) {
           return disks_.was_wiped(peers_.index_of(voter));
         });
}

bool ReplicaSurvey::evicted(const SimTopic& topic, const StreamKey& stream, Seq seq) const {
  const TopicRecord* found = record(topic);
  return found && std::ranges::any_of(disks_.all(), [&](const auto& entry) {
           return entry.second.evicted(found->id, stream) >= seq;
         });
}

}  // namespace boato::sim
