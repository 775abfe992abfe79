// SPDX-License-Identifier: Apache-2.0
// The `topic` requests about a partitioned name, whose answers describe each partition.
#pragma once

#include "node/server/hub/hub.hpp"
#include "node/util/json.hpp"

#include <functional>
#include <optional>

namespace boato {

// Carries out a `topic` request for one topic. An item of null means that the answer has none.
using TopicAction = std::function<Result<Json>(const Json& request)>;

// Answers a `topic` request that creates, counts or concerns partitions. Nothing: it is about a plain topic.
[[nodiscard]] std::optional<Result<Json>> administer_partitions(Hub& hub, const Json& request,
                                                                const TopicAction& action);

}  // namespace boato
