// SPDX-License-Identifier: Apache-2.0
// Queues as JSON, and that JSON as text for people. Keys only grow.
#pragma once

#include <boato/queue.hpp>

#include "node/util/json.hpp"

#include <string>
#include <vector>

namespace boato {

[[nodiscard]] Json to_json(const QueueInfo& info);
// An event with the keys queue, lease and tries.
[[nodiscard]] Json to_json(const Lease& lease, const std::string& queue);
// Errors: bad_config, which names the key.
[[nodiscard]] Result<QueueOptions> queue_options_from(const Json& object);

// A table with one row for each queue.
[[nodiscard]] std::vector<std::vector<std::string>> queue_rows(const Json& queues);
// A table with one row for each fact. Without `figures`, only the options and the replicas.
[[nodiscard]] std::vector<std::vector<std::string>> queue_facts(const Json& queue, bool figures);

}  // namespace boato
