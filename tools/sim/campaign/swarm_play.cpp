// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/campaign/swarm_play.hpp"

#include "tools/sim/campaign/crew.hpp"
#include "tools/sim/campaign/long_faults.hpp"
#include "tools/sim/campaign/thin_links.hpp"
#include "tools/sim/identity/identity_play.hpp"
#include "tools/sim/names/name_play.hpp"
#include "tools/sim/programs/program_play.hpp"
#include "tools/sim/queues/queue_play.hpp"

#include <algorithm>
#include <array>
#include <iostream>
#include <map>
#include <sstream>

namespace boato::sim {

namespace {

constexpr std::chrono::seconds most{600};  // of one world: one that never ends is found as well

// The percentage of outbound-only peers. Three worlds of four have none.
unsigned draw_outbound(std::uint64_t seed) {
  constexpr std::array<unsigned, 5> shares{10, 25, 50, 80, 100};
  Rng rng = Rng{seed}.fork("reach");
  return rng.chance(0.25) ? shares[rng.below(shares.size())] : 0;
}

// Leaves are added to the peers, so the world keeps its routers and stores.
Scenario with_devices(Scenario scenario, std::uint64_t seed) {
  Rng rng = Rng{seed}.fork("devices");
  scenario.leaves = 1 + static_cast<std::uint32_t>(rng.below(scenario.peers));
  scenario.outboxes = static_cast<std::uint32_t>(rng.below(std::uint64_t{2} * scenario.peers));
  scenario.peers += scenario.leaves;
  // A leaf notices a silent parent only at its next keep-alive.
  scenario.quiet += 2 * MembershipConfig{}.leaf_keep_alive;
  return scenario;
}

SwarmOptions draw_kinds(std::uint64_t seed, SwarmOptions options) {
  Rng rng = Rng{seed}.fork("kinds");
  const std::uint64_t order = rng.below(5);
  options.mixed = false;
  options.causal |= order == 0;
  options.total |= order == 1;
  options.uniform |= order == 2;
  options.disks |= rng.chance(0.45);
  options.sites |= rng.chance(0.25);
  options.targets |= order > 2 && rng.chance(0.2);
  options.domains |= order < 2 && rng.chance(0.15);
  return options;
}

// What a child returns: a verdict of one line ("-" = all held), a line with the deliveries and further
// counts, then the text to show.
std::string play_one(std::uint64_t seed, const SwarmOptions& options) {
  RunOptions run_options;
  run_options.seed = seed;
  if (options.trace) run_options.trace = [](const std::string& line) { std::cout << line << "\n"; };
  const Scenario scenario = swarm_scenario(seed, options);
  const Signing signing = options.unsigned_topics ? Signing::none : Signing::publisher;
  const auto shown = [&](auto plan) {
    if (options.show) std::cout << to_text(plan) << "\n";
    return plan;
  };
  const Report report = options.identity ? play_identity(shown(draw_identity_plan(seed)), run_options)
                        : options.programs
                            ? play_programs(shown(with_programs(scenario, seed, signing)), run_options)
                        : options.queues ? play_queues(shown(with_queues(scenario, seed)), run_options)
                        : options.names  ? play_names(shown(with_names(scenario, seed)), run_options)
                                         : Run{shown(scenario), run_options}.finish();
  std::cout.flush();  // a child ends without it
  std::ostringstream out;
  out << (report.good()               ? "-"
          : report.violations.empty() ? "gate"
                                      : report.violations.front().rule)
      << "\n"
      << static_cast<std::uint64_t>(report.figures.get("deliveries"));
  const bool has_own_counts = options.queues || options.names || options.identity || options.programs;
  for (const auto& [name, count] : report.notes)
    if (has_own_counts || name.starts_with("excuse:")) out << " " << name << " " << count;
  out << "\n";
  if (options.json) {
    out << to_json(report) << "\n";
  } else if (!report.good()) {
    for (const GateResult& result : report.gates)
      if (!result.held)
        out << "  " << result.gate.figure << " is " << report.figures.get(result.gate.figure) << "\n";
    for (const Violation& v : report.violations)
      out << "  " << static_cast<double>(v.at.time_since_epoch().count()) / 1e6 << " s  " << v.rule << ": "
          << v.what << "\n";
  }
  return out.str();
}

}  // namespace

Scenario swarm_scenario(std::uint64_t seed, const SwarmOptions& options) {
  if (options.mixed) return swarm_scenario(seed, draw_kinds(seed, options));
  Scenario scenario = draw_scenario(seed, options.peers_min, options.peers_max);
  if (const unsigned outbound = options.outbound.value_or(draw_outbound(seed)); outbound > 0)
    scenario = with_nats(std::move(scenario), seed, outbound / 100.0);
  if (options.sites) scenario = with_sites(std::move(scenario), seed);
  if (options.causal) scenario = with_causes(std::move(scenario), seed);
  if (options.targets) scenario = with_targets(std::move(scenario), seed);
  if (options.disks) scenario = with_disks(std::move(scenario), seed);
  if (options.total) scenario = with_total(std::move(scenario), seed);
  if (options.uniform) scenario = with_uniform(std::move(scenario), seed);
  if (options.domains) scenario = with_domains(std::move(scenario), seed);
  if (options.thin) scenario = with_thin_links(std::move(scenario), seed);
  if (options.long_faults) scenario = with_long_faults(std::move(scenario), seed);
  if (options.devices) scenario = with_devices(std::move(scenario), seed);
  if (options.unsigned_topics)
    for (TopicPlan& topic : scenario.topics) topic.signing = Signing::none;
  return scenario;
}

std::string replay_of(const SwarmOptions& o, std::uint64_t seed) {
  return std::string{"boato-sim swarm"} + (o.disks ? " --disks" : "") + (o.causal ? " --causal" : "") +
         (o.total ? " --total" : "") + (o.uniform ? " --uniform" : "") + (o.targets ? " --targets" : "") +
         (o.domains ? " --domains" : "") + (o.sites ? " --sites" : "") + (o.queues ? " --queues" : "") +
         (o.names ? " --names" : "") + (o.identity ? " --identity" : "") + (o.programs ? " --programs" : "") +
         (o.thin ? " --thin" : "") + (o.devices ? " --devices" : "") + (o.mixed ? " --mixed" : "") +
         (o.unsigned_topics ? " --unsigned" : "") + (o.long_faults ? " --long" : "") +
         (o.outbound ? " --outbound " + std::to_string(*o.outbound) : "") + " --seeds 1 --from " +
         std::to_string(seed) + " --peers " + std::to_string(o.peers_min) + "-" + std::to_string(o.peers_max);
}

bool play_swarm(const SwarmOptions& o) {
  std::uint64_t failed = 0, deliveries = 0;
  std::map<std::string, std::uint64_t> by_judge;
  std::map<std::string, std::pair<std::uint64_t, std::uint64_t>> counts;  // the sum, and the worlds with any
  const auto done = [&](std::uint64_t seed, const Outcome& outcome) {
    std::istringstream said{outcome.said};
    std::string judge = outcome.late ? "never ends" : "invariant", shown;
    if (outcome.ended) {
      std::uint64_t delivered = 0;
      std::getline(said, judge);
      std::string line;
      std::getline(said, line);
      std::istringstream words{line};
      words >> delivered;
      std::uint64_t count = 0;
      for (std::string name; words >> name >> count;) {
        counts[name].first += count;
        counts[name].second += count > 0 ? 1 : 0;
      }
      deliveries += delivered;
    }
    std::getline(said, shown, '\0');
    const bool good = judge == "-";
    failed += !good;
    if (!good) {
      ++by_judge[judge];
      std::cout << (o.json ? "" : "seed " + std::to_string(seed) + " failed: " + judge + "\n");
      std::cerr << "replay: " << replay_of(o, seed) << std::endl;
    }
    std::cout << shown << std::flush;
    if (o.progress) o.progress("seed " + std::to_string(seed) + ", " + std::to_string(failed) + " failed");
    return true;
  };
  if (o.seeds == 1)
    done(o.from, {play_one(o.from, o), true, false});
  else
    work_on(
        o.from, o.seeds, o.jobs, most, [&](std::uint64_t seed) { return play_one(seed, o); }, done);
  if (!o.json) {
    std::cout << o.seeds << " seeds, " << failed << " failed, " << deliveries << " deliveries checked\n";
    for (const auto& [name, count] : counts)
      std::cout << "  " << name << ": " << count.first << " in " << count.second << " worlds\n";
    for (const auto& [judge, times] : by_judge) std::cout << "  " << times << " by " << judge << "\n";
  }
  return failed == 0;
}

}  // namespace boato::sim
