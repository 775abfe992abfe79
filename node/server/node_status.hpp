// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/server/hub.hpp"
#include "node/util/json.hpp"

namespace boato {

// The object that `boato status` prints.
[[nodiscard]] Json status_json(Hub& hub);
// The peer's addresses and links. It waits up to 4 s while other peers test the addresses.
[[nodiscard]] Json network_json(Hub& hub);

}  // namespace boato
