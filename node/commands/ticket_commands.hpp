// SPDX-License-Identifier: Apache-2.0
// The parts of `boato access` that concern tickets.
#pragma once

#include "node/commands/commands.hpp"
#include "node/util/json.hpp"

namespace boato {

// `boato access ticket`. It needs no node.
[[nodiscard]] Exit print_ticket(AccessArguments access, Report& report);
// Reads or creates the file of `boato access issuer`, and returns the issuer's id. `state` is the node's
// answer to an `access` request.
[[nodiscard]] Result<PeerId> prepare_issuer(const AccessArguments& access, const Json& state, Report& report);

}  // namespace boato
