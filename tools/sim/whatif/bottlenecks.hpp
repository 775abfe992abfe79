// SPDX-License-Identifier: Apache-2.0
// Turns the saturated links of a survey into capacities. A limit on one link alone would vanish when the
// simulated peers choose another link over the same cable, so each limit covers the widest group of links
// whose traffic is mostly saturated.
#pragma once

#include "tools/sim/whatif/survey.hpp"

#include <cstdint>
#include <vector>

namespace boato::sim {

struct Bottleneck {
  // The links that share the capacity, from the widest group to the narrowest.
  enum class Scope : std::uint8_t { between_sites, into_node, out_of_node, one_link };

  Scope scope{};
  std::uint32_t from = 0, to = 0;  // the ends of a saturated link
  double bytes_per_s = 0;

  [[nodiscard]] bool covers(const Survey& survey, std::uint32_t sender, std::uint32_t receiver) const;
};

[[nodiscard]] std::vector<Bottleneck> find_bottlenecks(const Survey& survey, Assumptions& assumptions);

}  // namespace boato::sim
