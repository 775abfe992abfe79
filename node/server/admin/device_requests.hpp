// SPDX-License-Identifier: Apache-2.0
// The request `outbox`, and what `status` says of leaves and the outbox.
//
// outbox                     an item `outbox` for each topic
// outbox  topic, after       the next items `event`; none at the end
// outbox  topic, discard     discarded
#pragma once

#include "node/server/hub/hub.hpp"
#include "node/util/json.hpp"

#include <vector>

namespace boato {

[[nodiscard]] Result<std::vector<Json>> answer_outbox_request(Hub& hub, const Json& request);
void add_device_status(Peer& peer, Json& status);

}  // namespace boato
