// SPDX-License-Identifier: Apache-2.0
// The member `large_frames` of the answer to the `net` request.
#pragma once

#include "node/host/net/path_report.hpp"
#include "node/util/json.hpp"

namespace boato {

[[nodiscard]] Json paths_json(const PathReport& report);

}  // namespace boato
