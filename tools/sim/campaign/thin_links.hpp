// SPDX-License-Identifier: Apache-2.0
// Puts a random world on thin links.
#pragma once

#include "tools/sim/runner/scenario.hpp"

#include <cstdint>

namespace boato::sim {

// Some or all peers send at 32 kbit/s to 4 Mbit/s, with round trips of up to 2 s and events of up to 1 MB.
// Some get little CPU time, and some are cut off before the events. These faults replace those of the
// scenario. A gate bounds the bytes sent per delivered byte.
[[nodiscard]] Scenario with_thin_links(Scenario scenario, std::uint64_t seed);

}  // namespace boato::sim
