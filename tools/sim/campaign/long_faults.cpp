// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/campaign/long_faults.hpp"

#include "tools/sim/process/draw.hpp"

#include <algorithm>
#include <cmath>

namespace boato::sim {
namespace {

using std::chrono::seconds;

class FaultDrawer {
 public:
  FaultDrawer(Scenario& scenario, Rng rng) : scenario_{scenario}, rng_{rng} {}

  void stretch_faults() {
    for (Action& action : scenario_.actions)
      if (action.verb == Verb::partition || action.verb == Verb::pause || action.verb == Verb::disk_full)
        action.lasting = length(std::chrono::milliseconds{5});
  }

  // Each fault begins while the previous one lasts.
  void add_overlapping_faults() {
    Duration at = draw_between(rng_, seconds{15}, seconds{50});
    for (std::uint64_t left = 1 + rng_.below(3); left > 0; --left) {
      const Verb verb = draw_one(rng_, {Verb::partition, Verb::partition, Verb::pause, Verb::crash,
                                        has_disks() ? Verb::disk_stall : Verb::partition});
      // Compilers evaluate the arguments of a call in different orders, so no call has two draws.
      const Share who{draw_one(rng_, {0.1, 0.25, 0.4}), 0};
      Action& fault = add(verb, at, who, length(seconds{2}));
      fault.one_way = verb == Verb::partition && rng_.chance(0.4);
      fault.silent = verb == Verb::crash && rng_.chance(0.5);
      at += draw_between(rng_, Duration{0}, fault.lasting);
    }
  }

  // One replica fails just before another returns, so that one cannot catch up. A third may lose its disk.
  void add_replica_outages() {
    if (!rng_.chance(0.3)) return;
    const auto outage = [&](Duration at, Duration lasting) -> Action& {
      Action& fault = add(Verb::crash, at, {0, 1}, lasting);
      fault.among = Action::Among::replicas;
      fault.silent = rng_.chance(0.5);
      return fault;
    };
    const Duration first = draw_between(rng_, seconds{15}, seconds{45}),
                   second = first + length(seconds{20}) / 3;
    outage(first, second - first + seconds{1});
    outage(second, length(seconds{60}));
    if (!has_disks() || !rng_.chance(0.7)) return;
    for (Action& action : scenario_.actions) action.wiped = false;  // Two lost disks need an operator.
    outage(second, seconds{2}).wiped = true;
  }

  void vary_topics() {
    // Hasty peers create most topics before they have met, with a single replica.
    scenario_.hasty = !has_disks() && rng_.chance(0.5);
    scenario_.guarded = rng_.chance(0.15);
    for (TopicPlan& topic : scenario_.topics) {
      if (rng_.chance(0.25)) topic.retain = seconds{120};
      if (topic.durability == Durability::disk && rng_.chance(0.7)) topic.retain = Duration{0};
      if (topic.order == Order::total && rng_.chance(0.5)) topic.grouped = 0.5;
    }
  }

  // Publishers and history readers stay active until the last fault has ended, and once afterwards.
  void extend_workload() {
    const Duration busy_until = scenario_.duration;
    for (const Action& action : scenario_.actions)
      scenario_.duration = std::max(scenario_.duration, action.at + action.lasting + seconds{1});
    const Duration end = scenario_.duration;
    // Each forged frame lengthens the ban of its honest sender.
    if (scenario_.network.forge > 0) add(Verb::forge, busy_until, {0, 0});
    scenario_.quiet = std::max<Duration>(scenario_.quiet, seconds{240});
    if (rng_.chance(0.8)) add(Verb::restart, end + seconds{1}, {1.0, 0});
    if (scenario_.topics.empty()) return;
    for (int i = 0; i < 4; ++i) add(Verb::probe, draw_between(rng_, busy_until, end), {0, 1});
    add(Verb::probe, end + seconds{90}, {0, 1});
    if (has_disks()) add(Verb::replay, draw_between(rng_, (busy_until + end) / 2, end), {0, 1});
    // Every publisher also goes on at a lower rate, which bounds the cost of half an hour.
    const Duration pause = std::max<Duration>(seconds{2}, (end - busy_until) / 60);
    for (Duration at = busy_until; at < end; at += pause) add(Verb::probe, at, {0, 1});
  }

 private:
  using Verb = Action::Verb;

  [[nodiscard]] bool has_disks() const { return scenario_.stores.count > 0; }

  Duration length(Duration shortest) {
    constexpr std::uint64_t steps = 1000;
    const double ratio = std::chrono::duration<double>{std::chrono::minutes{30}} / shortest;
    const double exponent = static_cast<double>(rng_.below(steps + 1)) / steps;
    return std::chrono::round<std::chrono::milliseconds>(shortest * std::pow(ratio, exponent));
  }

  Action& add(Verb verb, Duration at, Share who, Duration lasting = {}) {
    Action& action = scenario_.actions.emplace_back();
    action.verb = verb;
    action.at = at;
    action.who = who;
    action.lasting = lasting;
    return action;
  }

  Scenario& scenario_;
  Rng rng_;
};

}  // namespace

Scenario with_long_faults(Scenario scenario, std::uint64_t seed) {
  scenario.long_faults = true;
  scenario.check_every = 256;
  scenario.few_streams = Rng{seed}.fork("few streams").chance(0.7);
  FaultDrawer drawer{scenario, Rng{seed}.fork("long faults")};
  drawer.stretch_faults();
  drawer.add_overlapping_faults();
  drawer.add_replica_outages();
  drawer.vary_topics();
  drawer.extend_workload();
  std::ranges::stable_sort(scenario.actions, {}, &Action::at);
  return scenario;
}

}  // namespace boato::sim
