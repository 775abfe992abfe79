// SPDX-License-Identifier: Apache-2.0
// Plays a ProgramPlan: gives each peer its clients, and judges what they are told.
#pragma once

#include "tools/sim/programs/program_plan.hpp"
#include "tools/sim/runner/run.hpp"

namespace boato::sim {

[[nodiscard]] Report play_programs(const ProgramPlan& plan, const RunOptions& options);

}  // namespace boato::sim
