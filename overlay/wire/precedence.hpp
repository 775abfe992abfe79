// SPDX-License-Identifier: Apache-2.0
// Decides which of two statements of one peer is the newer one.
//
// The higher incarnation normally wins, and then the higher version. A peer that boots from an old disk image
// or without a clock can get a lower incarnation than it had before. It cannot change the incarnation, which
// is part of the IDs of events that it has accepted. It signs versions that carry a rank instead, and the
// rank takes the place of the incarnation.
#pragma once

#include "overlay/base/strong.hpp"

#include <compare>
#include <cstdint>

namespace boato::wire {

// A version from here on is this constant plus a rank.
inline constexpr std::uint64_t first_ranked_version = std::uint64_t{1} << 61;

struct Precedence {
  Incarnation rank;
  std::uint64_t version = 0;
  Incarnation incarnation;  // It decides between equal ranks.
  auto operator<=>(const Precedence&) const = default;
};

[[nodiscard]] constexpr Precedence precedence(Incarnation incarnation, std::uint64_t version) {
  if (version < first_ranked_version) return {incarnation, version, incarnation};
  return {Incarnation{version - first_ranked_version}, 0, incarnation};
}

// Every higher version than the result beats the statement, whichever incarnation signs it.
[[nodiscard]] constexpr std::uint64_t version_level_with(const Precedence& statement) {
  return first_ranked_version + statement.rank.raw();
}

// Two running clones would otherwise outrank each other for ever.
inline constexpr unsigned rises_max = 4;

}  // namespace boato::wire
