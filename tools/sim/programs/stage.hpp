// SPDX-License-Identifier: Apache-2.0
// What the clients and the oracles of one world share: the plan, the time, the verdicts and the counts.
#pragma once

#include "tools/sim/programs/program_plan.hpp"
#include "tools/sim/world/world.hpp"

#include <map>
#include <string>

namespace boato::sim {

class Stage {
 public:
  Stage(World& world, const ProgramPlan& plan) : world_{world}, plan_{plan} {}

  [[nodiscard]] const ProgramPlan& plan() const { return plan_; }
  // The world's time, which no client may use for anything but its report to an oracle and the end of its
  // work.
  [[nodiscard]] Time now() const { return world_.now(); }
  [[nodiscard]] bool is_working() const { return now() < plan_.work_ends(); }
  // A call that begins now has had the overlay in good health for a minute.
  [[nodiscard]] bool is_calm() const { return now() >= plan_.healed() + std::chrono::minutes{1}; }
  [[nodiscard]] bool is_up(ProcessId process) const { return world_.peers().up(process); }

  void violation(const char* rule, const std::string& text) {
    world_.checkers().verdicts().add(now(), rule, text);
  }
  void count(const std::string& name) { ++counts_[name]; }
  // Counts a use of an exception of docs/guarantees.md.
  void excuse(const std::string& name) { count("excuse:" + name); }
  void log(ProcessId process, const std::string& text) const { world_.trace().log(process.peer, text); }
  [[nodiscard]] const std::map<std::string, std::uint64_t>& counts() const { return counts_; }

 private:
  World& world_;
  const ProgramPlan& plan_;
  std::map<std::string, std::uint64_t> counts_;
};

}  // namespace boato::sim
