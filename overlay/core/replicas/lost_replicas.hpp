// SPDX-License-Identifier: Apache-2.0
// Recognises replicas whose process has ended for good, and acts on it.
// Silence proves nothing, since a partition looks the same. A replica counts as lost only if another peer now
// has its addresses, if its host has refused every connection for `replace_after`, or if it has left the
// register.
#pragma once

#include "overlay/core/replicas/replica_manager.hpp"

namespace boato {

// Has a lost replica replaced at once. If a memory topic has lost its majority, it recovers the topic.
void review_lost_replicas(Time now, PeerContext& peer, TopicState& topic, const ReplicaManager& replicas);

}  // namespace boato
