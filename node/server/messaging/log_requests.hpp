// SPDX-License-Identifier: Apache-2.0
// The requests `read` and `bounds` of docs/control.md.
#pragma once

#include <boato/peer.hpp>

#include "node/util/json.hpp"

#include <vector>

namespace boato {

[[nodiscard]] Result<std::vector<Json>> answer_log_request(Peer& peer, const Json& request);

}  // namespace boato
