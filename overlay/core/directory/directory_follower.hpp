// SPDX-License-Identifier: Apache-2.0
// Applies changes of the topic directory to the topics of this peer.
#pragma once

#include "overlay/core/consensus/reconfigurator.hpp"
#include "overlay/core/directory/topic_mover.hpp"

namespace boato {

class DirectoryFollower {
 public:
  DirectoryFollower(PeerContext& peer, TopicTable& topics, ReplicaStorage& storage, ReplicaManager& replicas,
                    RosterDriver& rosters, TopicManager& manager, PublishPath& publisher,
                    Reconfigurator& reconfigurator)
      : peer_{peer},
        topics_{topics},
        storage_{storage},
        replicas_{replicas},
        rosters_{rosters},
        manager_{manager},
        reconfigurator_{reconfigurator},
        mover_{peer, replicas, manager, publisher} {}

  void apply_changes(Time now);

 private:
  void open_if_replica(Time now, const TopicRecord& record);
  void announce_if_survivor(Time now, TopicTag tag);
  void on_contacts(Time now, TopicState& topic, const TopicRecord& record);
  void on_conflict_lost(Time now, TopicTag tag, const TopicRecord* winner);
  void close_successor(Time now, const TopicRecord& record);
  void on_removed(Time now, TopicTag tag);

  PeerContext& peer_;
  TopicTable& topics_;
  ReplicaStorage& storage_;
  ReplicaManager& replicas_;
  RosterDriver& rosters_;
  TopicManager& manager_;
  Reconfigurator& reconfigurator_;
  TopicMover mover_;
};

}  // namespace boato
