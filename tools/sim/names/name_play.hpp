// SPDX-License-Identifier: Apache-2.0
// Plays a world in which topics are created and removed. Beside the rules of NameOracle, it checks one:
//   resume  Every name acknowledges events again after the faults.
#pragma once

#include "tools/sim/names/name_plan.hpp"
#include "tools/sim/runner/run.hpp"

namespace boato::sim {

// The notes of the report count declarations, removals and receipts.
[[nodiscard]] Report play_names(const NamePlan& plan, const RunOptions& options);

}  // namespace boato::sim
