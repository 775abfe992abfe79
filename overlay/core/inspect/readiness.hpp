// SPDX-License-Identifier: Apache-2.0
// Finds what keeps this peer from serving its topics: replicas that are not ready, and unreachable members.
#pragma once

#include "overlay/base/strong.hpp"
#include "overlay/core/replicas/replica_state.hpp"
#include "overlay/wire/fields.hpp"

#include <string>
#include <vector>

namespace boato {

class PeerContext;
class TopicTable;
class TopicState;

// A topic in which this peer is a replica that does not count fully yet.
struct Recovery {
  std::string topic;
  std::size_t reachable = 0, replicas = 0;
  bool progressing = false;  // the replicas that this peer needs are reachable, so waiting helps
  ReplicaState state{};
};

// A peer that is in the roster of an open topic, although every dial to it fails.
struct UnreachableMember {
  PeerId peer;
  std::string topic;  // the first one
  wire::AddressList addresses;
};

// Enough of the topic's replicas have opened it to acknowledge events. True for a topic without replicas.
[[nodiscard]] bool replicas_have_accepted(const PeerContext& peer, const TopicState& topic);
[[nodiscard]] std::vector<Recovery> pending_recoveries(Time now, const PeerContext& peer,
                                                       const TopicTable& topics);
[[nodiscard]] std::vector<UnreachableMember> unreachable_members(Time now, const PeerContext& peer,
                                                                 const TopicTable& topics);

}  // namespace boato
