// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/queues/queue_plan.hpp"

#include "tools/sim/process/draw.hpp"

#include <sstream>

namespace boato::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration drain_within = seconds{300};

queue::Config small_config() {
  queue::Config config;
  config.once_for = seconds{8};
  config.checkpoint_bytes = 6 << 10;
  config.eager_checkpoint_bytes = 4 << 10;
  config.checkpoint_part_bytes = 400;
  config.tail_events = 4;
  return config;
}

void add_fault(Scenario& scenario, Action::Verb verb, Duration at, Share who, Duration lasting = {}) {
  Action action;
  action.verb = verb;
  action.at = at;
  action.who = who;
  action.lasting = lasting;
  scenario.actions.push_back(action);
}

QueueSpec draw_queue(std::string name, const Scenario& scenario, Rng& rng) {
  const Duration delay = scenario.network.delay_max + scenario.network.jitter;
  QueueSpec spec{std::move(name)};
  // A lease must outlast the round trips of its grant and its acknowledgement.
  spec.settings.lease =
      draw_between(rng, milliseconds{500}, seconds{3}) + delay * (scenario.reach.restricted() ? 30 : 12);
  spec.settings.tries_max = draw_one<std::uint64_t>(rng, {0, 1, 2, 3, 5});
  spec.settings.dead_letter = queue::discarding_target;
  spec.settings.depth_max = draw_one<std::uint64_t>(rng, {0, 0, 10, 40});
  spec.settings.keyed = rng.chance(0.35);
  if (scenario.stores.count > 0 && rng.chance(0.7)) spec.durability = Durability::disk;
  spec.replicas = draw_one<std::uint32_t>(rng, {1, 2, 3, 3, 3, 3, 4, 5, 5});
  spec.contested = rng.chance(0.05);
  return spec;
}

}  // namespace

QueuePlan with_queues(Scenario scenario, std::uint64_t seed) {
  Rng rng = Rng{seed}.fork("queues");
  scenario.topics.clear();
  scenario.joining = std::min<Duration>(scenario.joining, seconds{2});
  scenario.quiet = drain_within;
  scenario.check_every = 64;
  if (rng.chance(0.7)) {
    scenario = with_disks(std::move(scenario), seed);
  } else {
    add_fault(scenario, Action::Verb::restart, seconds{54}, {1.0, 0});
    if (rng.chance(0.4)) scenario.replace_after = draw_between(rng, seconds{3}, seconds{12});
  }
  std::erase_if(scenario.actions, [](const Action& action) {
    return !action.topic.empty() || action.verb == Action::Verb::replay ||
           action.verb == Action::Verb::durable;
  });

  QueuePlan plan{std::move(scenario), small_config(), {}, {}};
  plan.user_share = std::min(1.0, 4.0 / plan.scenario.peers);
  plan.queues.push_back(draw_queue("sink", plan.scenario, rng));
  plan.queues[0].workers_from = rng.chance(0.3) ? Duration{seconds{40}} : Duration{};
  for (std::uint64_t left = 1 + rng.below(2); left > 0; --left) {
    QueueSpec spec = draw_queue("q" + std::to_string(plan.queues.size()), plan.scenario, rng);
    spec.put_every = draw_between(rng, milliseconds{400}, seconds{1}) + 3 * plan.scenario.network.delay_max;
    if (rng.chance(0.8)) spec.settings.dead_letter = "sink";
    if (rng.chance(0.8)) spec.next = plan.queues.back().name;
    spec.fed = rng.chance(0.4);
    plan.queues.push_back(std::move(spec));
  }
  for (const Duration from : {seconds{22}, seconds{40}})
    plan.restarts.push_back({draw_between(rng, from, from + seconds{12}),
                             draw_between(rng, milliseconds{50}, seconds{5}), rng.below(plan.queues.size())});
  return plan;
}

QueuePlan queue_scene() {
  QueuePlan plan{{}, small_config(), {}, {}};
  Scenario& scenario = plan.scenario;
  scenario.name = "queues";
  scenario.peers = 5;
  scenario.joining = seconds{1};
  scenario.duration = seconds{40};
  scenario.quiet = seconds{60};
  scenario.judge_rest = false;
  scenario.check_every = 256;
  scenario.stores = {0, 3};
  scenario.network.delay_min = milliseconds{20};
  scenario.network.delay_max = milliseconds{40};
  for (const int second : {12, 17, 27}) add_fault(scenario, Action::Verb::cut, seconds{second}, {0.5, 0});
  add_fault(scenario, Action::Verb::pause, seconds{14}, {0, 1}, seconds{2});

  // The full sink keeps entries in the outbox of the other queue while that one takes checkpoints.
  plan.queues.push_back({.name = "sink",
                         .settings = {.lease = seconds{1},
                                      .depth_max = 5,
                                      .dead_letter = std::string{queue::discarding_target}},
                         .durability = Durability::disk,
                         .workers_from = seconds{18}});
  plan.queues.push_back(
      {.name = "work",
       .settings = {.lease = milliseconds{600}, .tries_max = 3, .keyed = true, .dead_letter = "sink"},
       .durability = Durability::disk,
       .put_every = milliseconds{700},
       .next = "sink",
       .fed = true});
  for (const int second : {22, 29, 35}) plan.restarts.push_back({seconds{second}, seconds{1}, 1});
  return plan;
}

std::string to_text(const QueuePlan& plan) {
  const auto ms = [](Duration d) { return std::chrono::duration_cast<milliseconds>(d).count(); };
  std::ostringstream out;
  out << to_text(plan.scenario) << "\n";
  for (const QueueSpec& spec : plan.queues) {
    const queue::Settings& settings = spec.settings;
    out << "# queue " << spec.name << ": " << spec.replicas << " replicas "
        << (spec.durability == Durability::disk ? "on disk" : "in memory") << ", lease " << ms(settings.lease)
        << " ms, tries " << settings.tries_max << ", depth " << settings.depth_max
        << (settings.keyed ? ", keyed" : "") << (settings.dead_letter == "sink" ? ", dead letters" : "")
        << (spec.next.empty() ? "" : ", results to " + spec.next) << (spec.fed ? ", fed" : "")
        << (spec.contested ? ", contested" : "") << "\n";
  }
  for (const ReplicaRestart& restart : plan.restarts)
    out << "# at " << ms(restart.at) << " ms a replica of " << plan.queues[restart.queue].name
        << " is down for " << ms(restart.down_for) << " ms\n";
  return out.str();
}

}  // namespace boato::sim
