// SPDX-License-Identifier: Apache-2.0
// A random world whose peers run programs on the engine's API.
#pragma once

#include "tools/sim/runner/scenario.hpp"

#include <string>

namespace boato::sim {

struct ProgramPlan {
  // The clients work until so long after the faults. The others then have the rest of the quiet time.
  static constexpr Duration working_after = std::chrono::seconds{90},
                            settling_for = std::chrono::seconds{240};

  Scenario scenario;
  bool has_keys = false, has_requests = false, has_workers = false, has_machine = false;
  Signing signing = Signing::publisher;  // of the topics of events

  [[nodiscard]] Time healed() const { return Time{scenario.duration}; }
  [[nodiscard]] Time work_ends() const { return healed() + working_after; }
  [[nodiscard]] Time settled() const { return work_ends() + settling_for; }
  // The mean pause of a client, which bounds the cost of a long world.
  [[nodiscard]] Duration pace() const { return (scenario.duration + working_after) / 100; }
};

// Keeps the network and the faults of the scenario. No disk is lost, and every storage node returns.
[[nodiscard]] ProgramPlan with_programs(Scenario scenario, std::uint64_t seed,
                                        Signing signing = Signing::publisher);
[[nodiscard]] std::string to_text(const ProgramPlan& plan);

}  // namespace boato::sim
