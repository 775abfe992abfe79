// SPDX-License-Identifier: Apache-2.0
// Checks uniform topics, and reports to the delivery oracle which topics have lost their quorum.
//   uniform   When any peer delivers an event, a quorum of the topic's replicas has held it.
//   stalled   At the end, no voter of a topic with a quorum still waits.
// The oracle's rule `agreement` adds that an event reaches all members even if its only receiver has died.
#pragma once

#include "tools/sim/checkers/reporter.hpp"
#include "tools/sim/cluster/cluster.hpp"
#include "tools/sim/oracles/ghost.hpp"

#include <cstdint>
#include <map>
#include <tuple>
#include <vector>

namespace boato::sim {

class QuorumChecker {
 public:
  QuorumChecker(const Cluster& cluster, Reporter reporter, Ghost& ghost)
      : cluster_{cluster}, reporter_{reporter}, ghost_{ghost} {}

  void on_delivery(const SimPeer& peer, const Delivery& delivery);
  void on_notice(const TopicNotice& notice);
  // The peer's core still exists.
  void on_process_end(const SimPeer& peer);
  // Call it before the oracle's final check. Without a quorum, undelivered events need not be delivered.
  void excuse_topics_without_quorum();
  void check_progress() const;

 private:
  // The result includes what the voter's earlier incarnations held.
  [[nodiscard]] Seq ever_held(const SimTopic& topic, const PeerId& voter, const StreamKey& stream) const;
  [[nodiscard]] std::size_t count_holders(const SimTopic& topic, const TopicRecord& record,
                                          const StreamKey& stream, Seq event) const;
  [[nodiscard]] bool quorum_has_held(const SimTopic& topic, const TopicRecord& record,
                                     const StreamKey& stream, Seq event) const;
  void note_memory_loss(const SimPeer& peer, const SimTopic& topic, const TopicRecord& record);
  [[nodiscard]] bool too_few_voters_run(const SimTopic& topic, const TopicRecord& record) const;
  [[nodiscard]] bool needs_absent_replica(const SimTopic& topic, const TopicRecord& record) const;
  [[nodiscard]] bool is_new_replica(const SimTopic& topic, const PeerId& voter) const;
  [[nodiscard]] bool stuck_in_growth(const SimTopic& topic, const TopicRecord& record) const;

  const Cluster& cluster_;
  Reporter reporter_;
  Ghost& ghost_;
  // How far a voter held a stream when its process ended. The key is the topic, the voter and the stream.
  std::map<std::tuple<std::uint32_t, PeerId, StreamKey>, Seq> held_at_end_;
  // How far a quorum held a stream of a topic when a member delivered it.
  std::map<std::pair<std::uint32_t, StreamKey>, Seq> safe_upto_;
  // The first voters of each uniform topic.
  std::map<std::uint32_t, std::vector<PeerId>> founders_;
  // For each topic in memory, the voters that have recently lost their state.
  std::map<std::uint32_t, std::vector<PeerId>> lost_state_;
};

}  // namespace boato::sim
