// SPDX-License-Identifier: Apache-2.0
// The one-way delays between the nodes of a survey. A pair has half of its measured round trip, or else the
// median of its two sites. Relayed and saturated links count only if nothing else is known.
#pragma once

#include "tools/sim/whatif/survey.hpp"

#include <cstdint>
#include <map>
#include <utility>

namespace boato::sim {

class DelayTable {
 public:
  // `survey` must outlive the table.
  DelayTable(const Survey& survey, Assumptions& assumptions);

  // For a node and itself, it is the delay within its site.
  [[nodiscard]] Duration between(std::uint32_t a, std::uint32_t b) const;

  // What a peer's own link adds to the delays of its place. Only a leaf has such a link.
  [[nodiscard]] Duration of_access(std::uint32_t peer) const;

 private:
  using Pair = std::pair<std::uint32_t, std::uint32_t>;  // The smaller index comes first.

  const Survey& survey_;
  std::map<Pair, Duration> of_nodes_, of_sites_;
  Duration within_sites_{}, between_sites_{};
};

}  // namespace boato::sim
