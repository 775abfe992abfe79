// SPDX-License-Identifier: Apache-2.0
// The requests `health` and `overlay` of the control socket.
#pragma once

#include "node/server/hub/hub.hpp"
#include "node/util/json.hpp"

namespace boato {

// It waits for a survey of the overlay.
[[nodiscard]] Result<Json> answer_health_request(Hub& hub, const Json& request);

}  // namespace boato
