// SPDX-License-Identifier: Apache-2.0
// For callers that wait for a receipt through a missing quorum, because they have a time limit of their own.
#pragma once

#include <boato/topic.hpp>

#include <functional>

namespace boato {

// Publication::wait() gives its final answer at once.
[[nodiscard]] bool has_outcome(const Publication& publication);
// Calls `done` with that answer, on this thread if it is known already.
void on_outcome(const Publication& publication, std::function<void(const Result<Receipt>&)> done);

}  // namespace boato
