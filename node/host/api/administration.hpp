// SPDX-License-Identifier: Apache-2.0
// What the administrative functions of the API share.
#pragma once

#include <boato/peer.hpp>

#include <string_view>
#include <vector>

namespace boato {

// Asks the replicas of a topic until a quorum has answered, for a few seconds at most. Errors: no_such.
[[nodiscard]] Result<std::vector<ReplicaInfo>> poll_replicas(const Peer& peer, std::string_view topic);
// The replica has answered, and has not lost its data.
[[nodiscard]] inline bool is_intact(const ReplicaInfo& replica) {
  return replica.answered && replica.keeps.configuration > 0;
}
[[nodiscard]] bool has_quorum(const std::vector<ReplicaInfo>& replicas);
// For a peer that has not joined: one of its seeds has not refused it, and may only be slow.
[[nodiscard]] bool awaits_seed(const Peer& peer);

}  // namespace boato
