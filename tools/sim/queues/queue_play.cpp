// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/queues/queue_play.hpp"

#include "tools/sim/queues/queue_operator.hpp"

namespace boato::sim {

Report play_queues(const QueuePlan& plan, const RunOptions& options) {
  Run run{plan.scenario, options};
  World& world = run.world();
  QueueOracle oracle{plan, world.checkers().verdicts(), [&world] { return world.now(); }};
  QueueOperator queue_operator{world, plan, oracle, Rng{options.seed}.fork("queue operator")};
  Report report = run.finish();
  report.notes.assign(oracle.counts().begin(), oracle.counts().end());
  if (const auto grants = oracle.counts().find("grants"); grants != oracle.counts().end())
    report.figures.set("deliveries", static_cast<double>(grants->second));
  return report;
}

}  // namespace boato::sim
