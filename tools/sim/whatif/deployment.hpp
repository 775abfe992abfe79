// SPDX-License-Identifier: Apache-2.0
// Creates the machines of a layout in a world, and starts an engine on each.
#pragma once

#include "tools/sim/whatif/layout.hpp"
#include "tools/sim/world/world.hpp"

#include <cstdint>
#include <span>
#include <string>

namespace boato::sim {

// The world must be new, and have the layout as its map. It runs until all machines have started.
void deploy(World& world, const Layout& layout);

// A value for Contract::place that selects exactly these storage nodes.
[[nodiscard]] std::string placement_on(std::span<const std::uint32_t> machines);

}  // namespace boato::sim
