// SPDX-License-Identifier: Apache-2.0
// The number of a replica configuration. It starts at 1 and rises by one with each change by a quorum.
// A recovery has no quorum, so it jumps to a number above all that the lost majority could have decided:
//   recoveries (10 bits) | hash of the survivor (24 bits) | changes since the recovery, from 1 (8 bits)
// Concurrent recoveries with one survivor are therefore equal. Otherwise the higher number wins.
#pragma once

#include "overlay/base/strong.hpp"

#include <algorithm>
#include <cstdint>

namespace boato::wire {

inline constexpr std::uint64_t recoveries_max = 1023;

[[nodiscard]] constexpr std::uint64_t recoveries_in(std::uint64_t configuration) {
  return configuration >> 32;
}
[[nodiscard]] constexpr bool is_recovery(std::uint64_t configuration) {
  return recoveries_in(configuration) > 0 && (configuration & 0xff) == 1;
}
// The number of the next change by a quorum. After 255 changes it carries into the hash, and skips the
// numbers that look like a recovery.
[[nodiscard]] constexpr std::uint64_t next_configuration(std::uint64_t configuration) {
  return configuration + (is_recovery(configuration + 1) ? 2 : 1);
}
// A recovery lies between the two configurations. A log that is 65,536 changes behind is as useless.
[[nodiscard]] constexpr bool is_before_recovery(std::uint64_t earlier, std::uint64_t later) {
  return earlier < later && (is_recovery(later) || later - earlier >= std::uint64_t{1} << 16);
}

[[nodiscard]] inline std::uint64_t recovery_number(std::uint64_t recoveries, const PeerId& survivor) {
  return recoveries << 32 | (ring_place(survivor) & 0xffffff00) | 1;
}

// The lowest generation of a log that a voter with this incarnation starts. Every log of a later lineage has
// a higher generation, whatever the voters' clocks say.
[[nodiscard]] constexpr std::uint64_t least_generation(std::uint64_t configuration, Incarnation voter) {
  constexpr std::uint64_t low_bits = (std::uint64_t{1} << 44) - 1;
  if (recoveries_in(configuration) == 0) return voter.raw();
  return (configuration >> 22) << 44 | ((voter.raw() >> 8) & low_bits);
}

// The generation belongs to a recovery that supersedes this configuration.
[[nodiscard]] constexpr bool is_of_later_lineage(std::uint64_t generation, std::uint64_t configuration) {
  const std::uint64_t first_recovery = (std::uint64_t{1} << 32) >> 22;
  return generation >> 44 >= std::max(first_recovery, (configuration >> 22) + 1);
}

}  // namespace boato::wire
