// SPDX-License-Identifier: Apache-2.0
// The operator of a world with disks.
#pragma once

#include "tools/sim/world/world.hpp"

namespace boato::sim {

// Recovers each topic that has lost a majority of its disks, from a replica that reports the loss.
void recover_wiped_topics(World& world);

}  // namespace boato::sim
