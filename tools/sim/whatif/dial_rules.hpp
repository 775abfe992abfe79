// SPDX-License-Identifier: Apache-2.0
// Infers which nodes of a survey can connect directly. Most pairs have no link, so the answer for them
// follows from the links of their sites. docs/design/simulator.md lists the rules.
#pragma once

#include "tools/sim/whatif/survey.hpp"

#include <cstdint>
#include <vector>

namespace boato::sim {

class DialRules {
 public:
  explicit DialRules(const Survey& survey);

  // It is symmetric, and true for a node and itself.
  [[nodiscard]] bool connects(std::uint32_t a, std::uint32_t b) const { return allowed_[a][b]; }
  // Some other nodes have no path that avoids this one.
  [[nodiscard]] bool is_gateway(std::uint32_t node) const { return is_gateway_[node]; }

 private:
  void apply(const SurveyedCut& cut);
  void find_gateways();

  std::vector<std::vector<bool>> allowed_;
  std::vector<bool> is_gateway_;
};

}  // namespace boato::sim
