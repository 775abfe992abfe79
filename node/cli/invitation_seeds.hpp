// SPDX-License-Identifier: Apache-2.0
// Chooses the addresses through which an invited host joins.
#pragma once

#include "node/cli/arguments.hpp"
#include "node/config/config.hpp"
#include "node/util/json.hpp"

#include <string>
#include <vector>

namespace boato {

// The items of a `nodes` request for the nodes that are up, storage nodes first. Empty if no node runs here.
[[nodiscard]] std::vector<Json> running_nodes(const Config& config);

// Those of --seed, or else this host's addresses, those of the other `nodes`, and its own seeds.
// Those of --add-seed follow. Errors: bad_config.
[[nodiscard]] Result<std::vector<std::string>> seeds_for_invitation(const SetupArguments& setup,
                                                                    const Config& config,
                                                                    const std::vector<Json>& nodes);

}  // namespace boato
