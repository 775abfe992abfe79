// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boato/event.hpp>

#include <cstdint>
#include <vector>

namespace boato {

// One stream, by its tag, and how far it comes before an event.
struct EventCause {
  std::uint64_t stream = 0, seq = 0;
};

// What an event of a causal topic names as coming before it. Of events that were sent together only the first
// names anything.
[[nodiscard]] std::vector<EventCause> causes(const Event& event);

}  // namespace boato
