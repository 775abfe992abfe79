// SPDX-License-Identifier: Apache-2.0
// The part of check_stop() that concerns the replicas.
#pragma once

#include <boato/nodes.hpp>

namespace boato {

struct QuorumCheck {
  PeerId node;
  std::vector<TopicAtRisk> topics;
};

[[nodiscard]] Result<QuorumCheck> check_quorums(const Peer& peer, std::string_view node, Duration within);

}  // namespace boato
