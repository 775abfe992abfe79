// SPDX-License-Identifier: Apache-2.0
// Plays a world in which addresses, clocks and data folders repeat. Beside the rules of IdentityOracle, it
// checks these after each episode:
//   resume    A new topic can be created, and gives a receipt. So does the last server of a shrunk overlay.
//   outbox    The outboxes drain.
//   stranger  No link joins the two overlays.
#pragma once

#include "tools/sim/identity/identity_plan.hpp"
#include "tools/sim/runner/run.hpp"

namespace boato::sim {

// The notes of the report count the episodes, the receipts and the events that were read.
[[nodiscard]] Report play_identity(const IdentityPlan& plan, const RunOptions& options);

}  // namespace boato::sim
