// SPDX-License-Identifier: Apache-2.0
// The program of one simulated process for one name. It declares the topic whenever it has none, publishes to
// it, and sometimes removes it.
#pragma once

#include "tools/sim/names/name_oracle.hpp"
#include "tools/sim/names/name_plan.hpp"
#include "tools/sim/process/program.hpp"
#include "tools/sim/world/world.hpp"

namespace boato::sim {

class NameProcess final : public Program {
 public:
  struct Stage {
    World& world;
    const NamePlan& plan;
    NameOracle& oracle;
  };

  NameProcess(const Stage& stage, PeerCommon& peer, std::string name, Rng rng)
      : Program{peer}, stage_{stage}, name_{std::move(name)}, rng_{rng} {}

  Async<> run() override;

 private:
  [[nodiscard]] bool is_working() const;
  [[nodiscard]] bool draws_removal();
  // It returns when the topic has ended.
  Async<> use(Topic topic);
  // False: the topic has ended.
  bool publish(const Topic& topic);
  void log(const std::string& text) const;

  const Stage stage_;
  const std::string name_;
  Rng rng_;
  Time publish_at_{};
};

}  // namespace boato::sim
