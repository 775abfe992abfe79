// SPDX-License-Identifier: Apache-2.0
// Lets the control server count its clients' output against the peer's ReadBudget.
#pragma once

#include <boato/peer.hpp>

#include "overlay/past/read_budget.hpp"

namespace boato {

[[nodiscard]] ReadShare make_read_share(const Peer& peer);

}  // namespace boato
