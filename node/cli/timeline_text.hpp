// SPDX-License-Identifier: Apache-2.0
// The text of `boato topo diff --since`.
#pragma once

#include "node/util/json.hpp"

#include <string>

namespace boato {

[[nodiscard]] std::string timeline_text(const Json& timeline);

}  // namespace boato
