// SPDX-License-Identifier: Apache-2.0
// Applies changes of the topic directory to the topics of this peer.
#pragma once

#include "overlay/core/consensus/reconfigurator.hpp"
#include "overlay/core/directory/topic_mover.hpp"
#include "overlay/core/topics/replica_opener.hpp"

namespace boato {

class DirectoryFollower {
 public:
  DirectoryFollower(PeerContext& peer, TopicTable& topics, ReplicaManager& replicas, OrderChannels& channels,
                    ReplicaOpener& opener, RosterDriver& rosters, TopicManager& manager,
                    PublishPath& publisher, DiskOutbox& outbox, Reconfigurator& reconfigurator)
      : peer_{peer},
        topics_{topics},
        replicas_{replicas},
        channels_{channels},
        opener_{opener},
        rosters_{rosters},
        manager_{manager},
        reconfigurator_{reconfigurator},
        mover_{peer, replicas, manager, publisher, outbox} {}

  void apply_changes(Time now);

 private:
  void announce_if_survivor(Time now, TopicTag tag);
  void on_contacts(Time now, TopicState& topic, const TopicRecord& record);
  void on_conflict_lost(Time now, TopicTag tag, const TopicRecord* winner);
  void close_successor(Time now, const TopicRecord& record);
  void on_removed(Time now, TopicTag tag);

  PeerContext& peer_;
  TopicTable& topics_;
  ReplicaManager& replicas_;
  OrderChannels& channels_;
  ReplicaOpener& opener_;
  RosterDriver& rosters_;
  TopicManager& manager_;
  Reconfigurator& reconfigurator_;
  TopicMover mover_;
};

}  // namespace boato
