// SPDX-License-Identifier: Apache-2.0
// A world whose peers create and remove the same few topics, during partitions and with wrong clocks.
#pragma once

#include "tools/sim/runner/scenario.hpp"

#include <string>
#include <vector>

namespace boato::sim {

struct NamePlan {
  // The peers publish for this long after the faults. Then the world comes to rest.
  static constexpr Duration publishing_after = std::chrono::seconds{40};

  Scenario scenario;  // It has no topics. No peer removes a name after its `duration`.
  std::vector<std::string> names;
  Contract contract;
  Duration remove_every{};  // on average, for each name among all peers
};

// Adds storage nodes, partitions and wrong clocks to the network and the faults of a drawn scenario.
[[nodiscard]] NamePlan with_names(Scenario scenario, std::uint64_t seed);
[[nodiscard]] std::string to_text(const NamePlan& plan);

}  // namespace boato::sim
