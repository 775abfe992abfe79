// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/base/strong.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

namespace boato {

struct FleetConfig {
  std::size_t nodes_max = 4096;  // of storage nodes, and as many others
  std::size_t gone_max = 256;    // entries of nodes that have left or were forgotten
  std::uint32_t expect = 0;      // Nothing with replicas is created before so many storage nodes are known.
  std::string place;             // the placement of a new topic that names none
  bool rebalance = true;
  Duration move_every = std::chrono::milliseconds{250};  // the shortest pause between two moves of one node
  Duration compare_every = std::chrono::minutes{5};
  Duration probe_every = std::chrono::minutes{10};
  Duration forget_others_after = std::chrono::hours{24};  // a node that is down and does not store
};

}  // namespace boato
