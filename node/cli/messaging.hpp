// SPDX-License-Identifier: Apache-2.0
// What `boato group`, `boato req` and `boato reply` share.
#pragma once

#include "node/cli/arguments.hpp"
#include "node/cli/client.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace boato {

// Writes the line as --ready and --ready-fd request it.
void announce_ready(const SubArguments& sub, const std::string& line);

// Sends a request with a payload, in parts if it is large. Returns its id.
std::int64_t request_with_payload(Client& client, Json request, std::string_view payload);

// The payload of an event or a request.
[[nodiscard]] std::string payload_in(const Json& item);

// The gap of a subscriber whose node was away. `since` is the time of its last event, or of its start.
[[nodiscard]] Json outage_gap(const std::string& topic, WallTime since);

// Waits once. Returns the exit code if the node has stopped, stdout has no reader, or SIGINT or SIGTERM came.
// `resume` runs after the client has reconnected.
[[nodiscard]] std::optional<Exit> wait_or_end(Client& client, Signals& signals, const Report& report,
                                              ClientTime until, const std::function<void()>& resume = {},
                                              int input_fd = -1);

// The end of a command whose -W has passed after `done` of its -C things.
[[nodiscard]] Exit exit_at_time_limit(const SubArguments& sub, std::uint64_t done, const char* things,
                                      const Report& report);

}  // namespace boato
