// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/server/hub/hub.hpp"
#include "node/util/json.hpp"

namespace boato {

// The object that `boato status` prints.
[[nodiscard]] Json status_json(Hub& hub);
// The peer's addresses and links. It waits up to 4 s while other peers test the addresses.
[[nodiscard]] Json network_json(Hub& hub);
// The peer's metrics and those of the gateways.
[[nodiscard]] std::vector<Metric> node_metrics(Hub& hub);
// What is wrong with the network, the quorums and the store. A severe problem makes the node unready.
[[nodiscard]] Json node_problems(Hub& hub, const std::vector<TopicInfo>& topics);
[[nodiscard]] Json log_json(const LogHistory::Line& line);

}  // namespace boato
