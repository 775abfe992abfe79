// SPDX-License-Identifier: Apache-2.0
// Turns a node's test of large frames into findings of `boato doctor net`.
#pragma once

#include "node/store/check.hpp"
#include "node/util/json.hpp"

#include <vector>

namespace boato {

// `network` is the answer to the `net` request. A node of release 0.4.0 gives no findings.
[[nodiscard]] std::vector<Finding> check_paths(const Json& network);

}  // namespace boato
