// SPDX-License-Identifier: Apache-2.0
// What the items of a history mean to a reader that needs all of it.
#pragma once

#include <boato/event.hpp>
#include <boato/result.hpp>

namespace boato {

// The error, if this status ends a reader that needs a quorum.
[[nodiscard]] Result<void> error_of_scan(const Status& status);
// In a compacted topic: the reader lacks events that it needs.
[[nodiscard]] inline bool is_loss(const Gap& gap) {
  return gap.reason != Gap::Reason::not_for_you && gap.reason != Gap::Reason::repeated;
}
// The event in the format of a batch.
[[nodiscard]] Bytes bytes_of(const Event& event);

}  // namespace boato
