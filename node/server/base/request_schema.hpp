// SPDX-License-Identifier: Apache-2.0
// The verbs of the control socket and the types of their fields. docs/control.md describes them.
#pragma once

#include <boato/result.hpp>

#include "node/util/json.hpp"

namespace boato {

inline constexpr std::size_t request_depth_max = 64, request_members_max = 1024;

// Removes the fields whose value is null, which count as absent. Errors: bad_config, which names an unknown
// verb, an unknown field, a field of the wrong type, or two fields that exclude each other.
[[nodiscard]] Result<void> check_request(Json& request);

}  // namespace boato
