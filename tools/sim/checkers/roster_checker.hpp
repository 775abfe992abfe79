// SPDX-License-Identifier: Apache-2.0
// Checks the rosters at rest, when faults and publishing have been over for a while.
//   roster   Every member lists exactly the topic's members, each with its running incarnation.
#pragma once

#include "tools/sim/checkers/reporter.hpp"
#include "tools/sim/cluster/cluster.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace boato::sim {

class RosterChecker {
 public:
  RosterChecker(const Cluster& cluster, Reporter reporter) : cluster_{cluster}, reporter_{reporter} {}

  void check() const;

 private:
  // The IDs are sorted, and each comes with whether the member receives events.
  using Members = std::vector<std::pair<PeerId, bool>>;

  // Empty if the peer is not a member. Otherwise it says whether the member receives events.
  [[nodiscard]] std::optional<bool> expected_role(const SimPeer& peer, const SimTopic& topic) const;
  void check_topic(const SimTopic& topic) const;
  void check_member(const SimPeer& member, const SimTopic& topic, Members expected) const;

  const Cluster& cluster_;
  Reporter reporter_;
};

}  // namespace boato::sim
