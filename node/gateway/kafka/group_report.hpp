// SPDX-License-Identifier: Apache-2.0
// The consumer groups as health and the console get them.
#pragma once

#include <boato/log_admin.hpp>

#include "node/gateway/kafka/coordinator.hpp"
#include "node/gateway/kafka/topic_settings.hpp"

namespace boato::gateway::kafka {

// The groups that this node coordinates. Deleted records count as read.
[[nodiscard]] std::vector<LogGroup> coordinated_groups(const Coordinator& coordinator,
                                                       const GroupStore& store,
                                                       const TopicSettings& settings);

}  // namespace boato::gateway::kafka
