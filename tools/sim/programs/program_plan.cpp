// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/programs/program_plan.hpp"

#include "tools/sim/process/draw.hpp"

#include <algorithm>

namespace boato::sim {

ProgramPlan with_programs(Scenario scenario, std::uint64_t seed, Signing signing) {
  Rng rng = Rng{seed}.fork("programs");
  scenario.topics.clear();
  scenario.check_every = 256;
  scenario.few_streams = false;
  // A subscriber that commits before each event needs a round trip for each one of its backlog.
  constexpr Duration::rep backlog_max = 1000;
  scenario.quiet = ProgramPlan::working_after +
                   std::max(ProgramPlan::settling_for, backlog_max * 3 * scenario.network.delay_max);
  scenario.stores = {0, std::min(scenario.peers, draw_one<std::uint32_t>(rng, {3, 3, 4, 5}))};
  scenario.expect = scenario.stores.count;
  std::erase_if(scenario.actions, [](const Action& action) {
    return !action.topic.empty() || action.lost || action.wiped || action.verb == Action::Verb::leave ||
           action.verb == Action::Verb::replay || action.verb == Action::Verb::durable ||
           action.verb == Action::Verb::probe;
  });
  // A forged frame gets its honest sender banned, so that fault lasts until the ban ends.
  for (const Action& action : scenario.actions)
    if (action.verb == Action::Verb::forge)
      scenario.duration = std::max(scenario.duration, action.at + AccessConfig{}.first_ban);
  Action& restart = scenario.actions.emplace_back();
  restart.verb = Action::Verb::restart;
  restart.at = scenario.duration;
  restart.who = {1.0, 0};
  return {std::move(scenario), rng.chance(0.6), rng.chance(0.4), rng.chance(0.4), rng.chance(0.4), signing};
}

std::string to_text(const ProgramPlan& plan) {
  return to_text(plan.scenario) + "\n# programs with " + (plan.signing == Signing::none ? "unsigned " : "") +
         "events" + (plan.has_keys ? ", keys" : "") + (plan.has_requests ? ", requests" : "") +
         (plan.has_workers ? ", workers" : "") + (plan.has_machine ? ", a machine" : "") + "\n";
}

}  // namespace boato::sim
