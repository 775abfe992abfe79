// SPDX-License-Identifier: Apache-2.0
// Answers questions about a topic's replicas from the directories and disks of all peers.
#pragma once

#include "overlay/membership/topic_record.hpp"
#include "tools/sim/cluster/disks.hpp"
#include "tools/sim/cluster/topic_catalog.hpp"

namespace boato::sim {

class ReplicaSurvey {
 public:
  ReplicaSurvey(const PeerTable& peers, const Disks& disks) : peers_{peers}, disks_{disks} {}

  // The record at the first running peer that knows the topic, or null.
  [[nodiscard]] const TopicRecord* record(const SimTopic& topic) const;
  // The peer is a replica, or still stores the topic for an earlier record.
  [[nodiscard]] bool stores(const SimPeer& peer, const SimTopic& topic) const;
  // The peer knows the topic, and no peer has another creation record or a later configuration.
  [[nodiscard]] bool has_current_record(const SimPeer& peer, const SimTopic& topic) const;
  // The disk of every replica has been wiped at some time.
  [[nodiscard]] bool all_disks_wiped(const SimTopic& topic) const;
  // Retention has evicted the event from at least one disk.
  [[nodiscard]] bool evicted(const SimTopic& topic, const StreamKey& stream, Seq seq) const;

 private:
  const PeerTable& peers_;
  const Disks& disks_;
};

}  // namespace boato::sim
