// SPDX-License-Identifier: Apache-2.0
// Reads the findings of a topology document.
#pragma once

#include "node/util/json.hpp"
#include "tools/topo/findings.hpp"

namespace boato {

// `problem` is set as by JsonFields.
[[nodiscard]] Findings read_findings(const Json& document, std::string& problem);

}  // namespace boato
