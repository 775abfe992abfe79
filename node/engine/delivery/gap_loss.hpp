// SPDX-License-Identifier: Apache-2.0
// Tells the gaps that withhold events from those that only explain a skipped number.
#pragma once

#include <boato/event.hpp>

namespace boato {

// The reader lacks events that were meant for it.
[[nodiscard]] inline bool is_loss(const Gap& gap) {
  return gap.reason != Gap::Reason::not_for_you && gap.reason != Gap::Reason::repeated;
}

}  // namespace boato
