// SPDX-License-Identifier: Apache-2.0
// The JSON that the console, `boato top` and `boato health` show. docs/http-api.md describes it.
#pragma once

#include "node/health/monitor.hpp"
#include "node/util/json.hpp"

#include <string>
#include <string_view>

namespace boato::health {

[[nodiscard]] bool is_view(std::string_view view);
// A view is health, overview, nodes, links, topics, queues, groups or gateways. `selected` narrows a list to
// one node, topic, queue or group, which then has more fields. Errors: no_such.
[[nodiscard]] Result<Json> view_json(const Snapshot& snapshot, std::string_view view,
                                     const std::string& selected = {});
// {"id": ..., "name": ...}
[[nodiscard]] Json named_json(const Overlay& overlay, const PeerId& id);
void add_metrics(const Snapshot& snapshot, std::vector<Metric>& metrics);

}  // namespace boato::health
