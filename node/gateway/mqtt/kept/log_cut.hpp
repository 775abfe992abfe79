// SPDX-License-Identifier: Apache-2.0
// Notes where mqtt/kept was cut, after it was removed or has lost its end. Sessions that had read further go
// on from there. The table entry "l/" has a byte 1, the first new number, and the highest number of the
// former log.
#pragma once

#include "node/gateway/common/table.hpp"

namespace boato::gateway::mqtt {

// A gateway calls it before it publishes in a log that it has opened. `last` was the end of that log.
Async<Result<void>> note_log_cut(AsyncPeer& peer, Table& table, Topic log, std::uint64_t last);

// The first number that may belong to another event now, for a session whose event `lost` is gone.
[[nodiscard]] std::uint64_t first_after_cut(const Table& table, std::uint64_t lost);

}  // namespace boato::gateway::mqtt
