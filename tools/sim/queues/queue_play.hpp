// SPDX-License-Identifier: Apache-2.0
// Plays a world with queues.
#pragma once

#include "tools/sim/queues/queue_plan.hpp"
#include "tools/sim/runner/run.hpp"

namespace boato::sim {

// The notes of the report count what happened in the queues.
[[nodiscard]] Report play_queues(const QueuePlan& plan, const RunOptions& options);

}  // namespace boato::sim
