// SPDX-License-Identifier: Apache-2.0
// A run of sequence numbers of one stream.
#pragma once

#include "overlay/base/strong.hpp"

#include <compare>
#include <cstdint>

namespace boato {

// The numbers first to last, both included; first <= last.
struct SeqRange {
  Seq first, last;
  auto operator<=>(const SeqRange&) const = default;
  [[nodiscard]] std::uint64_t count() const { return last.raw() - first.raw() + 1; }
  [[nodiscard]] bool holds(Seq seq) const { return first <= seq && seq <= last; }
};

}  // namespace boato
