// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <vector>

namespace boato {

// What a peer with a data folder keeps of the node register across restarts.
struct SavedFleet {
  std::vector<std::vector<std::byte>> nodes;  // the statements of one entry each
  std::vector<std::vector<std::byte>> votes;  // as VoteBook::saved() returns them
  bool operator==(const SavedFleet&) const = default;
};

}  // namespace boato
