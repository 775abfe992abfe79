// SPDX-License-Identifier: Apache-2.0
// Ends a trace with the state of each peer in each topic, which shows what a stalled peer waits for.
#pragma once

#include "tools/sim/cluster/cluster.hpp"

namespace boato::sim {

void trace_final_state(const Cluster& cluster);

}  // namespace boato::sim
