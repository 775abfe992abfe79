// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/names/name_play.hpp"

#include "tools/sim/names/name_process.hpp"
#include "tools/sim/process/sim_engine.hpp"

#include <memory>

namespace boato::sim {

Report play_names(const NamePlan& plan, const RunOptions& options) {
  Run run{plan.scenario, options};
  World& world = run.world();
  Verdicts& verdicts = world.checkers().verdicts();
  NameOracle oracle{verdicts};
  Rng rng = Rng{options.seed}.fork("name users");
  const auto launch = [&](PeerCommon& peer) {
    ProgramList programs;
    for (const std::string& name : plan.names)
      programs.push_back(std::make_unique<NameProcess>(NameProcess::Stage{world, plan, oracle}, peer, name,
                                                       rng.fork("process")));
    return programs;
  };
  world.lifecycle().set_engine_factory([&](const EffectTargets& targets, const SimPeer& peer, Rng core_rng) {
    return std::make_unique<SimEngine>(targets, peer, core_rng, SimEngine::Setup{launch});
  });
  const Time healed{plan.scenario.duration};
  world.at(healed + plan.scenario.quiet, [&] {
    for (const std::string& name : plan.names)
      if (oracle.last_published(name) < healed + NamePlan::publishing_after / 2)
        verdicts.add(world.now(), "resume", name + " acknowledges no events after the faults");
  });
  Report report = run.finish();
  report.notes.assign(oracle.counts().begin(), oracle.counts().end());
  if (const auto receipts = oracle.counts().find("receipts"); receipts != oracle.counts().end())
    report.figures.set("deliveries", static_cast<double>(receipts->second));
  return report;
}

}  // namespace boato::sim
