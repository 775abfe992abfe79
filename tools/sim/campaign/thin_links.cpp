// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/campaign/thin_links.hpp"

#include "tools/sim/process/draw.hpp"

#include <algorithm>

namespace boato::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration links_narrow_at = seconds{40}, burst_at = seconds{150}, thin_world_lasts = seconds{450};
constexpr std::uint64_t burst_seconds = 60;  // The first copies of all events fill one link for so long.

void plan_bursts(Scenario& scenario, std::uint64_t rate, Rng& rng) {
  const std::uint64_t bytes =
      std::min<std::uint64_t>(rate * burst_seconds / scenario.peers / scenario.topics.size(), 1'000'000);
  for (TopicPlan& topic : scenario.topics) {
    const std::uint64_t events = std::min<std::uint64_t>(draw_one(rng, {1U, 4U, 30U}), bytes / 4000 + 1);
    topic.publishers = {0, 1};
    topic.payload = static_cast<std::uint32_t>(bytes / events);
    topic.batch = 1;
    topic.rate = static_cast<double>(events) / topic.copies;
    topic.from = burst_at;
    topic.until = burst_at + seconds{1};
    topic.members = {1.0, 0};
    topic.selectivity = topic.aimed = 0;
  }
}

void plan_thin_faults(Scenario& scenario, std::uint64_t rate, Rng& rng) {
  const auto add = [&](Action::Verb verb, Duration at, double share, Duration lasting) -> Action& {
    return scenario.actions.emplace_back(
        Action{.verb = verb, .at = at, .who = {share, 0}, .lasting = lasting, .topic = {}});
  };
  scenario.actions.clear();
  if (rng.chance(0.5))
    scenario.network.bandwidth = rate;
  else
    add(Action::Verb::slow, links_narrow_at, 0.5, {}).bandwidth = rate;
  if (rng.chance(0.5)) add(Action::Verb::partition, links_narrow_at + seconds{10}, 0.4, seconds{20});
  if (!rng.chance(0.3)) return;
  Action& starving = add(Action::Verb::pause, burst_at, 0.5, milliseconds{180});
  starving.spare_publishers = true;
  starving.every = milliseconds{200};
  starving.last = burst_at + seconds{60};
}

}  // namespace

Scenario with_thin_links(Scenario scenario, std::uint64_t seed) {
  Rng rng = Rng{seed}.fork("thin links");
  const std::uint64_t rate = std::uint64_t{4000} << rng.below(8);
  scenario.network = {};
  scenario.network.delay_max = milliseconds{draw_one(rng, {5, 25, 300, 1000})};
  scenario.network.delay_min = scenario.network.delay_max / 2;
  scenario.network.metered = scenario.full_links = true;
  scenario.hasty = false;
  scenario.check_every = 256;
  scenario.duration = thin_world_lasts;
  scenario.replace_after = Scenario{}.replace_after;
  plan_bursts(scenario, rate, rng);
  plan_thin_faults(scenario, rate, rng);
  // The bodies of circuits include the upkeep of relayed links, which does not shrink with the rate.
  const double relayed_copies = 1.5 + 20'000 / static_cast<double>(rate);
  scenario.gates = {
      {"body_copies", Gate::Is::at_most, 2 + (scenario.reach.restricted() ? relayed_copies : 0)}};
  return scenario;
}

}  // namespace boato::sim
