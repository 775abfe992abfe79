// SPDX-License-Identifier: Apache-2.0
// The position of a cursor in a total order, as spans without a publisher. Spans only grow, but a new
// generation of the log can restart at a lower number. A cursor therefore has one span for each generation,
// which stands in the place of the incarnation. Release 0.2.0 knows only the span of generation 0, which
// holds the highest number of all.
#pragma once

#include "overlay/effects/past.hpp"

#include <algorithm>
#include <array>
#include <span>

namespace boato {

struct NumberedPosition {
  std::uint64_t generation = 0;
  std::uint64_t number = 0;  // of the last event that was taken
};

// `before` is the number that was saved last.
[[nodiscard]] inline std::array<StreamSpan, 2> spans_of(const NumberedPosition& position,
                                                        std::uint64_t before) {
  const Seq upto{position.number};
  return {{{{}, {}, upto, upto}, {{}, Incarnation{position.generation}, Seq{before}, upto}}};
}

// `taken` is sorted. A cursor that names no generation is taken to be of `current`.
[[nodiscard]] inline NumberedPosition position_of(std::span<const StreamSpan> taken, std::uint64_t current) {
  if (taken.empty()) return {current, 0};
  const StreamSpan& newest = taken.back();
  if (newest.incarnation == Incarnation{}) return {current, newest.upto.raw()};
  // Within one generation, the first span also has the progress of subscribers of release 0.2.0.
  const Seq upto = taken.size() == 2 ? std::max(taken.front().upto, newest.upto) : newest.upto;
  return {newest.incarnation.raw(), upto.raw()};
}

}  // namespace boato
