// SPDX-License-Identifier: Apache-2.0
// The opening of a scenario: peers start and become members, and nothing is published, broken or measured
// yet. It is half the work of a large world, and the same in many scenarios, so the table of gates plays it
// once for all of them. Only worlds whose members are introduced have one.
#pragma once

#include "tools/sim/runner/scenario.hpp"

namespace boato::sim {

[[nodiscard]] Duration introduced_at(const Scenario& scenario);
[[nodiscard]] Duration opening_ends(const Scenario& scenario);  // whole seconds; 0: it has none
// With one seed both are the same world until the earlier of their openings ends.
[[nodiscard]] bool open_alike(const Scenario& a, const Scenario& b);

}  // namespace boato::sim
