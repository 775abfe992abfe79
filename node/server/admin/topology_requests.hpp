// SPDX-License-Identifier: Apache-2.0
// The requests `peers`, `topology`, `trace` and `timeline`.
#pragma once

#include "node/server/hub/hub.hpp"
#include "node/util/json.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace boato {

[[nodiscard]] bool is_topology_request(std::string_view verb);
[[nodiscard]] Result<std::vector<Json>> answer_topology_request(Hub& hub, const Json& request);
// Peer::event_tree, for which `publisher` may also be a name.
[[nodiscard]] Result<EventTree> event_tree_of(Hub& hub, const std::string& topic,
                                              const std::string& publisher, Duration within);

}  // namespace boato
