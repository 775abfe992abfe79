// SPDX-License-Identifier: Apache-2.0
// Chooses the incarnation of a new process.
#pragma once

#include "overlay/base/strong.hpp"

#include <algorithm>
#include <cstdint>

namespace boato {

// The result is higher than `last`, the incarnation that the data folder remembers, or 0. Its low bits come
// from `random`, because a disk image and a clock can both repeat.
//
// With a working clock the result lies just before the start, in microseconds since 1970. It then also rises
// from run to run without a folder, and when the folder returns to an earlier image. A clock that is unset or
// far behind adds nothing to tell two boots apart, so the draw is wider there.
[[nodiscard]] constexpr Incarnation draw_incarnation(Incarnation last, std::uint64_t wall_us,
                                                     std::uint64_t random) {
  constexpr std::uint64_t year_2020_us = 1'577'836'800'000'000, day_us = 86'400'000'000;
  const bool is_plausible = wall_us >= year_2020_us && last.raw() <= wall_us + day_us;
  const unsigned bits = !is_plausible ? 28 : last == Incarnation{} ? 12 : 20;
  const std::uint64_t span = std::uint64_t{1} << bits;
  return Incarnation{std::max(last.raw(), wall_us - std::min(wall_us, span)) + 1 + random % span};
}

}  // namespace boato
