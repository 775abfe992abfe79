// SPDX-License-Identifier: Apache-2.0
// Changes the rosters of the peers from outside, without the protocol.
#pragma once

#include "tools/sim/world/topic_clients.hpp"

#include <cstdint>

namespace boato::sim {

class RosterEditor {
 public:
  RosterEditor(const Cluster& cluster, Stepper& stepper, TopicClients& clients)
      : cluster_{cluster}, stepper_{stepper}, clients_{clients} {}

  // All peers open their topics and get complete rosters. With 10,000 peers this saves the ten minutes in
  // which the protocol would fill them. The protocol still makes all links and all later changes.
  void introduce_members();
  // Each member forgets a different random share of its rosters.
  void forget_members(double share, std::uint64_t seed);

 private:
  const Cluster& cluster_;
  Stepper& stepper_;
  TopicClients& clients_;
};

}  // namespace boato::sim
