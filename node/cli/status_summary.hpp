// SPDX-License-Identifier: Apache-2.0
// The short form of `boato status`, shown on a terminal.
#pragma once

#include "node/util/json.hpp"

#include <string>
#include <vector>

namespace boato {

// Formats a node's status reply as a table of about 15 rows, followed by one warning for each problem.
// The caller prints the table of drops.
[[nodiscard]] std::string status_summary(const Json& status);
// The table of the key "gateways" in a node's status.
[[nodiscard]] std::vector<std::vector<std::string>> gateway_rows(const Json& gateways);

}  // namespace boato
