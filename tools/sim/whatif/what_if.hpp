// SPDX-License-Identifier: Apache-2.0
// Simulates a surveyed overlay: starts it, measures it under its load, and then observes a loss. No oracle
// judges the run, because a split or an overload is an answer here and no failure.
#pragma once

#include "tools/sim/whatif/forecast.hpp"
#include "tools/sim/whatif/survey.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace boato::sim {

struct WhatIf {
  std::uint64_t seed = 1;
  std::uint32_t scale = 1;
  std::vector<std::string> lose{};  // See machines_named().
  std::function<void(const std::string&)> progress{};
};

// Errors: bad_config for an unknown name or an overlay that is too large; internal for a storm of frames.
[[nodiscard]] Result<Forecast> simulate(const Survey& survey, const WhatIf& question);

}  // namespace boato::sim
