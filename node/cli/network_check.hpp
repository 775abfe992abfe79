// SPDX-License-Identifier: Apache-2.0
// Turns a node's answer to the `net` request into the findings of `boato doctor net`.
#pragma once

#include "node/store/check.hpp"
#include "node/util/json.hpp"

#include <vector>

namespace boato {

[[nodiscard]] std::vector<Finding> check_network(const Json& network);

}  // namespace boato
