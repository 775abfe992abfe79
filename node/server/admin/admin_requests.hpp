// SPDX-License-Identifier: Apache-2.0
// The requests on the control socket that change topics or move their data. Each blocks until it is finished.
//
// do     fields                                   answer
// topic  topic, create, contract                  topic
// topic  topic, update, contract                  topic
// topic  topic, recover, from, force              recovery
// topic  topic, remove                            none
// topic  topic, forget (a cursor)                 none
// topic  topic, file, import, within_us           transfer
// leave  within_us                                left; the node then ends
#pragma once

#include "node/server/hub/hub.hpp"
#include "node/util/json.hpp"

#include <optional>

namespace boato {

// Empty if the request only looks at a topic. The answer is null if it has no item.
[[nodiscard]] std::optional<Result<Json>> administer_topic(Hub& hub, const Json& request);
// Hands over the peer's replicas and closes the peer.
[[nodiscard]] Result<Json> leave_overlay(Hub& hub, const Json& request);

}  // namespace boato
