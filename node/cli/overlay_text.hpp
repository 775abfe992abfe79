// SPDX-License-Identifier: Apache-2.0
// The views of the whole overlay (node/health/views.hpp) as text.
#pragma once

#include "node/util/json.hpp"
#include "node/util/rounded_text.hpp"
#include "node/util/table.hpp"

#include <cstdint>
#include <string>

namespace boato {

// "18 nodes up, 2 down: 3 problems"
[[nodiscard]] std::string health_line(const Json& health);
// The severity, age and text of each problem, and on request its remedy.
[[nodiscard]] TableRows problem_rows(const Json& health, bool with_remedies);
[[nodiscard]] std::string totals_line(const Json& overview);
// A heading, and a row for each node, topic, queue, group or gateway. The most notable ones come first.
[[nodiscard]] TableRows view_rows(const Json& view);

}  // namespace boato
