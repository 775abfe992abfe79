// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/names/name_plan.hpp"

#include "tools/sim/process/draw.hpp"

#include <algorithm>

namespace boato::sim {
namespace {

Action fault(Action::Verb verb, Duration at, Share who) {
  Action action;
  action.verb = verb;
  action.at = at;
  action.who = who;
  return action;
}

void add_partitions_and_skews(Scenario& scenario, Rng& rng) {
  using std::chrono::seconds;
  // New nodes that are cut off before they meet grow into two overlays, unless they know how many to expect.
  const bool cuts_early = rng.chance(0.5);
  if (cuts_early) scenario.expect = scenario.stores.count;
  const Duration from = cuts_early ? seconds{1} : seconds{16};
  for (Duration at = draw_between(rng, from, from + seconds{8}); at < seconds{50};) {
    Action partition = fault(Action::Verb::partition, at, {draw_one(rng, {0.2, 0.35, 0.5}), 0});
    partition.one_way = rng.chance(0.15);
    partition.lasting = draw_between(rng, seconds{3}, seconds{25});
    scenario.actions.push_back(partition);
    at += partition.lasting / 2 + draw_between(rng, seconds{1}, partition.lasting);
  }
  for (const Duration by : std::initializer_list<Duration>{std::chrono::minutes{5}, std::chrono::days{30}}) {
    Action skew = fault(Action::Verb::skew, draw_between(rng, seconds{1}, seconds{30}), {0.4, 0});
    skew.by = by;
    scenario.actions.push_back(skew);
  }
}

}  // namespace

NamePlan with_names(Scenario scenario, std::uint64_t seed) {
  using std::chrono::seconds;
  Rng rng = Rng{seed}.fork("names");
  scenario.topics.clear();
  scenario.check_every = 64;
  scenario.quiet += NamePlan::publishing_after;
  scenario.stores = {0, std::min(scenario.peers, draw_one<std::uint32_t>(rng, {2, 3, 3, 4, 5, 6, 12}))};
  // Every node returns with its data folder, so the names must work again in the end.
  std::erase_if(scenario.actions, [](const Action& action) {
    return !action.topic.empty() || action.lost || action.verb == Action::Verb::leave;
  });
  scenario.actions.push_back(fault(Action::Verb::restart, seconds{56}, {1.0, 0}));
  add_partitions_and_skews(scenario, rng);

  NamePlan plan{std::move(scenario), {"a", "b", "c"}, {}, draw_between(rng, seconds{4}, seconds{20})};
  plan.contract.order = Order::total;
  plan.contract.durability = Durability::disk;
  plan.contract.replicas = draw_one<std::uint32_t>(rng, {1, 3, 3, 3, 5});
  return plan;
}

std::string to_text(const NamePlan& plan) {
  return to_text(plan.scenario) + "\n# " + std::to_string(plan.names.size()) + " names with " +
         std::to_string(plan.contract.replicas) + " replicas, each removed every " +
         std::to_string(plan.remove_every / std::chrono::milliseconds{1}) + " ms; expect " +
         std::to_string(plan.scenario.expect) + "\n";
}

}  // namespace boato::sim
