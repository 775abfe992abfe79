// SPDX-License-Identifier: Apache-2.0
// Finds the machines that the argument of --lose stands for.
#pragma once

#include "tools/sim/whatif/layout.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace boato::sim {

// `name` is a machine's name, a site, or the start of an ID. The prefixes "node:" and "site:" choose the
// meaning. A site includes its copies and leaves. Errors: bad_config, if it stands for nothing or for
// several.
[[nodiscard]] Result<std::vector<std::uint32_t>> machines_named(const Layout& layout,
                                                                const std::string& name);

}  // namespace boato::sim
