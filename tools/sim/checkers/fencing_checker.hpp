// SPDX-License-Identifier: Apache-2.0
// Checks that a durable subscription has one owner.
//   fenced    A reader stops soon after its subscription has moved to another peer.
//   usurped   An owner is fenced only if a quorum has assigned the subscription to a newer reader.
#pragma once

#include "tools/sim/checkers/reporter.hpp"
#include "tools/sim/cluster/cluster.hpp"

#include <cstddef>
#include <map>

namespace boato::sim {

class FencingChecker {
 public:
  FencingChecker(const Cluster& cluster, Reporter reporter) : cluster_{cluster}, reporter_{reporter} {}

  // Call it for each delivery and gap of a reader, before the ReaderTable records it.
  void on_events(const SimPeer& peer, ReaderId id);
  void on_notice(const SimPeer& peer, const TopicNotice& notice) const;

 private:
  // Frames pass between the peers in both directions.
  [[nodiscard]] bool connected(const SimPeer& a, const SimPeer& b) const;
  // A peer can learn that it is fenced only if it reaches a quorum of the current replicas.
  [[nodiscard]] bool reaches_quorum(const SimPeer& peer, const SimTopic& topic) const;
  // The number of reachable replicas that list the peer as the owner of the subscription.
  [[nodiscard]] std::size_t count_supporters(const SimPeer& owner, std::size_t durable,
                                             const TopicRecord& record) const;
  [[nodiscard]] bool may_replace(const SimReader& reader, const PeerId& successor) const;

  const Cluster& cluster_;
  Reporter reporter_;
  // For each reader, the time since which another reader has been active on the same subscription.
  std::map<std::size_t, Time> contested_since_;
};

}  // namespace boato::sim
