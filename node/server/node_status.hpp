// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/server/hub.hpp"
#include "node/util/json.hpp"

namespace boato {

// The object that `boato status` prints.
[[nodiscard]] Json status_json(Hub& hub);

}  // namespace boato
