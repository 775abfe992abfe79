// SPDX-License-Identifier: Apache-2.0
// What the items of a history mean to a reader that needs all of it.
#pragma once

#include <boato/event.hpp>
#include <boato/result.hpp>

#include "node/engine/delivery/gap_loss.hpp"

namespace boato {

// The error, if this status ends a reader that needs a quorum.
[[nodiscard]] Result<void> error_of_scan(const Status& status);
// The event in the format of a batch.
[[nodiscard]] Bytes bytes_of(const Event& event);

}  // namespace boato
