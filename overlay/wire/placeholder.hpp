// SPDX-License-Identifier: Apache-2.0
// A placeholder stands in for a batch that its receiver may not read. It lets the receiver pass the numbers
// in every order. It is a flat batch with a signature of zeros, and only its sender vouches for it.
// Each event keeps its time and its causes. Its only other content is a target that no peer has:
//   | version of the receiver's grant u64 | zeros 23 | 1 if the grant covers the real event, else 0 |
#pragma once

#include "overlay/wire/batch.hpp"

#include <functional>
#include <optional>

namespace boato::wire {

// `is_covered` is true for the events that the receiver may read, but cannot get without the others.
[[nodiscard]] EventRef make_placeholder(const BatchView& batch, std::uint64_t grant_version,
                                        const std::function<bool(const EventView&)>& is_covered,
                                        SlabPool& slabs);

// The grant version of a well-formed placeholder. Any other batch has none, and needs a signature.
[[nodiscard]] std::optional<std::uint64_t> placeholder_version(const BatchView& batch);
[[nodiscard]] inline bool is_placeholder(const BatchView& batch) {
  return placeholder_version(batch).has_value();
}
// For an event of a placeholder.
[[nodiscard]] bool hides_covered_event(const EventView& event);

}  // namespace boato::wire
