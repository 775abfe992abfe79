// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/base/strong.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace boato {

// A topic that has no quorum without a certain node.
struct StopRisk {
  std::string topic;
  std::size_t ready = 0, needed = 0;  // replicas, without that node
  std::vector<PeerId> missing;        // the other replicas that are down or have not caught up
  bool may_end = false;               // Waiting may end the risk.
  bool is_handover = false;           // Other nodes are taking the topic over.
};

}  // namespace boato
