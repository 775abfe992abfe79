// SPDX-License-Identifier: Apache-2.0
// The request `nodes` of the control socket. It blocks until it is finished.
//
// fields             answers
// none               one `node_record` for each node
// forget             the `node_record` of that node
// check, within_us   one `at_risk` for each topic that has no quorum without that node
#pragma once

#include "node/server/hub/hub.hpp"
#include "node/util/json.hpp"

#include <vector>

namespace boato {

[[nodiscard]] Result<std::vector<Json>> answer_nodes_request(Hub& hub, const Json& request);

}  // namespace boato
