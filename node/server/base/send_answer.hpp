// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/util/json.hpp"

#include <cstdint>
#include <functional>

namespace boato {

// Queues an answer for a client of the control socket. Any thread, even after the client has gone. A null
// item is left out.
using SendAnswer = std::function<void(std::int64_t id, const Json& item, bool done)>;

}  // namespace boato
