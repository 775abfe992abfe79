// SPDX-License-Identifier: Apache-2.0
// Adds faults that outlast the timers of the protocol to a random world.
#pragma once

#include "tools/sim/runner/scenario.hpp"

#include <cstdint>

namespace boato::sim {

// Partitions, pauses, absences and disk stalls last from 5 ms to 30 minutes on a logarithmic scale, and
// overlap. Some worlds also get a shorter or an unlimited retention, groups of events, and grants.
[[nodiscard]] Scenario with_long_faults(Scenario scenario, std::uint64_t seed);

}  // namespace boato::sim
