// SPDX-License-Identifier: Apache-2.0
// The program boato-sim: plays scenarios, swarms of seeds and planted faults, and draws worlds.
// Exit codes: 0 all held, 2 wrong usage or a scenario that does not parse, 7 a gate or an oracle failed.
#include "node/util/printable.hpp"
#include "overlay/base/mutant.hpp"
#include "tools/sim/campaign/gate_play.hpp"
#include "tools/sim/campaign/gate_table.hpp"
#include "tools/sim/campaign/swarm_play.hpp"
#include "tools/sim/mutation/mutants.hpp"
#include "tools/sim/runner/run.hpp"
#include "tools/sim/whatif/what_if.hpp"
#include "tools/sim/world/world_graph.hpp"
#include "tools/topo/print.hpp"
#include "tools/topo/svg.hpp"

#include <CLI/CLI.hpp>

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

namespace {

using namespace boato::sim;
using boato::Duration;
using boato::Time;

constexpr int exit_usage = 2, exit_failed = 7;

// A broken claim inside the core ends the process: the way to replay it is told all the same.
std::array<char, 512> replay{};
void set_replay(const std::string& command) {
  const std::size_t n = std::min(command.size(), replay.size() - 2);
  std::memcpy(replay.data(), command.data(), n);
  replay[n] = '\n';
  replay[n + 1] = 0;
}
void on_abort(int) {
  const auto say = [](const char* text) { (void)!write(STDERR_FILENO, text, std::strlen(text)); };
  say("an assertion in the core failed; replay: ");
  say(replay.data());
  _exit(exit_failed);
}

// An installed program prefers its own scenarios, because the source tree may have changed since.
std::string default_folder() {
  std::error_code ignored;
  const auto program = std::filesystem::read_symlink("/proc/self/exe", ignored);
  for (const std::filesystem::path& folder :
       {program.parent_path() / BOATO_INSTALLED_SCENARIOS, std::filesystem::path{BOATO_SCENARIOS}})
    if (std::filesystem::is_directory(folder, ignored)) return folder.lexically_normal().string();
  return "tools/sim/scenarios";
}

class Progress {
 public:
  explicit Progress(bool on)
      : on_{on && isatty(STDERR_FILENO) != 0}, plain_{on && isatty(STDERR_FILENO) == 0} {}
  void operator()(const std::string& text) {
    const auto now = std::chrono::steady_clock::now();
    if (on_ && now - last_ > std::chrono::milliseconds{200}) {
      std::cerr << "\r\033[K" << text << std::flush;
      last_ = now;
    } else if (plain_ && now - last_ > std::chrono::seconds{10}) {
      std::cerr << text << "\n";
      last_ = now;
    }
  }
  void done() {
    if (on_) std::cerr << "\r\033[K" << std::flush;
  }

 private:
  bool on_, plain_;
  std::chrono::steady_clock::time_point last_ = std::chrono::steady_clock::now();
};

struct Options {
  std::string folder = default_folder();
  std::string scenario, topology;
  std::uint32_t scale = 1;
  std::vector<std::string> lose;
  std::uint64_t seed = 1, from = 1, seeds = 100;
  std::uint32_t peers = 0;
  unsigned jobs = 1;
  std::optional<unsigned> outbound;
  std::string range = "8-24";
  bool json = false, trace = false, quiet = false, show = false, baselines = false, disks = false,
       causal = false, total = false, uniform = false, targets = false, domains = false, sites = false,
       long_faults = false, thin = false, devices = false, mixed = false, introduced = false, large = false,
       queues = false, names = false, identity = false, programs = false, unsigned_topics = false;
  std::string at = "20s", format = "svg", topic, journal;
  std::vector<std::string> rows;
  int only = 0;
};

int fail_usage(const std::string& what) {
  std::cerr << "boato-sim: " << what << "\n";
  return exit_usage;
}

std::string command_for(const Options& o) {
  return "boato-sim run " + o.scenario + " --seed " + std::to_string(o.seed) +
         (o.peers != 0 ? " --peers " + std::to_string(o.peers) : "") + (o.baselines ? " --baselines" : "") +
         (o.introduced ? " --introduced" : "") + (o.large ? " --large" : "");
}

// With the command line's own number of peers. Nothing: the fault has been told.
std::optional<Scenario> chosen(const Options& o, const std::string& name) {
  ScenarioError error;
  auto scenario = load_scenario(name, o.folder, error, o.large ? Size::large : Size::small);
  if (!scenario) fail_usage(error.text);
  if (scenario && o.peers != 0) scenario->peers = o.peers;
  if (scenario && (o.introduced || scenario->introduced)) {
    scenario->introduced = true;
    scenario->seeds = std::max(scenario->seeds, scenario->peers / 1000);
  }
  return scenario;
}

int list(const Options& o) {
  std::vector<std::string> names;
  std::error_code bad;
  for (const auto& file : std::filesystem::directory_iterator{o.folder, bad})
    if (file.path().extension() == ".sim") names.push_back(file.path().stem().string());
  if (bad) return fail_usage(o.folder + ": not a scenario folder (give one with --folder)");
  std::sort(names.begin(), names.end());
  for (const std::string& name : names) {
    ScenarioError error;
    const auto s = load_scenario(name, o.folder, error);
    if (!s) return fail_usage(error.text);
    std::cout << name << std::string(name.size() < 22 ? 22 - name.size() : 1, ' ') << s->about << "\n";
  }
  return 0;
}

int play(const Options& o) {
  auto scenario = chosen(o, o.scenario);
  if (!scenario) return exit_usage;
  if (o.baselines && scenario->reach.restricted())
    return fail_usage("--baselines needs a network in which every peer can dial every other");
  if (o.show) {
    std::cout << to_text(*scenario);
    return 0;
  }
  set_replay(command_for(o));
  Progress progress{!o.quiet};
  RunOptions run_options;
  run_options.seed = o.seed;
  run_options.baselines = o.baselines;
  if (o.trace) run_options.trace = [](const std::string& line) { std::cout << line << "\n"; };
  run_options.progress = [&](Time now, Duration total) {
    progress(o.scenario + ": " + std::to_string(now.time_since_epoch().count() / 1'000'000) + " of " +
             std::to_string(total.count() / 1'000'000) + " s");
  };
  Run run{*scenario, run_options};
  const Report report = run.finish();
  progress.done();
  std::cout << (o.json ? to_json(report) + "\n" : summary_text(report) + "\n" + to_text(report));
  if (report.good()) return 0;
  std::cerr << "failed; replay: " << command_for(o) << "\n";
  return exit_failed;
}

int forecast(const Options& o) {
  const auto survey = load_survey(o.topology);
  if (!survey) return fail_usage(boato::printable(survey.error().detail));
  set_replay("the same command");
  Progress progress{!o.quiet};
  const auto result = simulate(*survey, {o.seed, o.scale, o.lose, std::ref(progress)});
  progress.done();
  if (!result) {
    fail_usage(boato::printable(result.error().detail));
    return result.error().code == boato::Errc::internal ? exit_failed : exit_usage;
  }
  std::cout << (o.json ? to_json(*result) + "\n" : to_text(*result));
  return 0;
}

int swarm(const Options& o) {
  SwarmOptions s;
  if (std::sscanf(o.range.c_str(), "%u-%u", &s.peers_min, &s.peers_max) != 2 || s.peers_min < 2 ||
      s.peers_min > s.peers_max)
    return fail_usage("--peers needs a range such as 8-24");
  if (o.jobs == 0) return fail_usage("--jobs needs 1 or more");
  Progress progress{!o.quiet};
  s.from = o.from;
  s.disks = o.disks;
  s.causal = o.causal;
  s.total = o.total;
  s.uniform = o.uniform;
  s.domains = o.domains;
  s.sites = o.sites;
  s.long_faults = o.long_faults;
  s.thin = o.thin;
  s.devices = o.devices;
  s.mixed = o.mixed;
  s.targets = o.targets;
  s.queues = o.queues;
  s.names = o.names;
  s.programs = o.programs;
  s.unsigned_topics = o.unsigned_topics;
  s.identity = o.identity;
  s.outbound = o.outbound;
  s.seeds = o.seeds;
  s.jobs = o.jobs;
  s.json = o.json;
  s.show = o.show;
  s.trace = o.trace;
  s.progress = [&](const std::string& text) { progress(text); };
  if (o.seeds == 1) set_replay(replay_of(s, o.from));
  const bool good = play_swarm(s);
  progress.done();
  return good ? 0 : exit_failed;
}

bool named(const GateRow& row, const std::string& name) { return row.id == name || row.scenario == name; }
bool asked_for(const Options& o, const GateRow& row) {
  return o.rows.empty() || std::ranges::any_of(o.rows, [&](const auto& name) { return named(row, name); });
}

bool broken(const GateRun& run) { return !run.ended || run.get("violations") > 0; }

// The rows of one scenario, as soon as all its seeds have ended.
bool print_rows(const Options& o, const Scenario& scenario, const std::vector<GateRun>& runs, bool& first) {
  bool held = true;
  for (const GateRow& row : gate_rows()) {
    if (row.open() || row.scenario != scenario.name || !asked_for(o, row)) continue;
    GateMeasured measured;
    measured.gate = *gate_of(row, scenario);
    measured.peers = scenario.peers;
    for (const GateRun& run : runs)
      if (run.ended) measured.values.push_back(run.get(row.figure));
    measured.broken = static_cast<std::size_t>(std::ranges::count_if(runs, broken));
    std::ranges::sort(measured.values);
    std::cout << (o.json ? (first ? "[" : ",\n") + json_of(row, measured) : line_of(row, measured) + "\n")
              << std::flush;
    first = false;
    held = held && measured.held();
  }
  return held;
}

// Each scenario once per seed.
int gates(const Options& o) {
  if (o.jobs == 0 || o.seeds == 0) return fail_usage("--jobs and --seeds must be at least 1");
  std::vector<Scenario> scenarios;
  std::vector<const GateRow*> open;
  for (const GateRow& row : gate_rows()) {
    if (!asked_for(o, row)) continue;
    if (row.open()) open.push_back(&row);
    if (row.open() || std::ranges::count(scenarios, row.scenario, &Scenario::name) > 0) continue;
    const auto scenario = chosen(o, std::string{row.scenario});
    if (!scenario) return exit_usage;
    scenarios.push_back(*scenario);
  }
  for (const GateRow& row : gate_rows())
    for (const Scenario& scenario : scenarios)
      if (row.scenario == scenario.name && !gate_of(row, scenario))
        return fail_usage(scenario.name + ": its [gates] do not name " + std::string{row.figure});
  for (const std::string& name : o.rows)
    if (std::ranges::none_of(gate_rows(), [&](const GateRow& row) { return named(row, name); }))
      return fail_usage("no goal '" + name + "': use M1 to M28, or the name of a goal's scenario");
  if (!o.journal.empty() && !std::ofstream{o.journal, std::ios::app})
    return fail_usage(o.journal + ": cannot be written; give --journal a file in a folder that exists");

  Progress progress{!o.quiet};
  GatePlan plan;
  plan.from = o.from;
  plan.seeds = o.seeds;
  plan.jobs = o.jobs;
  plan.journal = o.journal;
  std::vector<std::vector<GateRun>> runs(scenarios.size());
  bool held = true, first = true;
  if (!o.json) std::cout << heading_of_gates() << std::flush;
  play_for_gates(scenarios, plan, [&](const GateRun& run) {
    runs[run.scenario].push_back(run);
    if (broken(run)) {
      Options one = o;
      one.scenario = scenarios[run.scenario].name;
      one.seed = run.seed;
      std::cerr << "failed; replay: " << command_for(one) << "\n";
    }
    progress(scenarios[run.scenario].name + ": seed " + std::to_string(run.seed) + " ended");
    if (runs[run.scenario].size() < o.seeds) return;
    progress.done();
    held = print_rows(o, scenarios[run.scenario], runs[run.scenario], first) && held;
  });
  for (const GateRow* row : open) {
    std::cout << (o.json ? (first ? "[" : ",\n") + json_of_open(*row) : line_of_open(*row) + "\n");
    first = false;
  }
  if (o.json) std::cout << "]\n";
  return held ? 0 : exit_failed;
}

int topo(const Options& o) {
  auto scenario = chosen(o, o.scenario);
  if (!scenario) return exit_usage;
  double seconds = 0;
  char unit = 0;
  if (std::sscanf(o.at.c_str(), "%lf%c", &seconds, &unit) != 2 || unit != 's' || seconds < 0)
    return fail_usage("--at needs a time such as 20s");
  set_replay(command_for(o));
  RunOptions run_options;
  run_options.seed = o.seed;
  Run run{*scenario, run_options};
  run.until(Duration{static_cast<std::int64_t>(seconds * 1e6)});
  boato::Graph graph = graph_of(run.world(), 0);
  for (int more = 1; !graph.event && more <= 60; ++more) {  // the first event may come later
    run.until(Duration{static_cast<std::int64_t>((seconds + more) * 1e6)});
    graph = graph_of(run.world(), 0);
  }
  if (o.format == "json")
    std::cout << boato::json_text(graph);
  else if (o.format == "dot")
    std::cout << boato::dot_text(graph);
  else if (o.format == "svg")
    std::cout << boato::svg_text(graph);
  else if (o.format == "tree" && graph.event)
    std::cout << boato::tree_text(graph, o.json);
  else
    return fail_usage(o.format == "tree"
                          ? "no event is published within a minute after --at: choose another time"
                          : "--format must be tree, json, dot or svg");
  return 0;
}

int mutants(const Options& o) {
#ifndef BOATO_MUTANTS
  (void)o;
  return fail_usage("this build has no mutants: configure with -DBOATO_MUTANTS=ON");
#else
  const auto known = [&](const PlantedFault& f) { return f.number == o.only; };
  if (o.only != 0 && std::ranges::none_of(planted_faults(), known))
    return fail_usage("no mutant " + std::to_string(o.only) + ": boato-sim mutants --seeds 0 lists them");
  if (o.jobs == 0) return fail_usage("--jobs needs 1 or more");
  Progress progress{!o.quiet};
  std::string error;
  const bool good = hunt_all(
      {o.folder, o.from, o.seeds, o.jobs, o.only, o.json, [&](const std::string& t) { progress(t); }}, error);
  progress.done();
  if (!error.empty()) return fail_usage(error);
  return good ? 0 : exit_failed;
#endif
}

}  // namespace

// NOLINTNEXTLINE(bugprone-exception-escape): it ends in on_abort, which says how to play the run again
int main(int argc, char** argv) {
  CLI::App app{
      "boato-sim: runs thousands of real peers in one process, in virtual time, with fault injection and "
      "checkers.\n"};
  app.name("boato-sim");
  app.require_subcommand(1);
  app.footer(
      "Examples:\n"
      "  boato-sim list                                 list the scenarios\n"
      "  boato-sim run quiet-1000                       run one, and print its figures and gates\n"
      "  boato-sim run quiet-1000 --baselines           compare with flooding and Plumtree\n"
      "  boato-sim run churn --seed 8123 --peers 64     use another seed and fewer peers\n"
      "  boato-sim run --topology net.json --scale 10   simulate a real overlay with ten times the nodes\n"
      "  boato-sim swarm --seeds 200                    run 200 random scenarios with random faults\n"
      "  boato-sim topo quiet-1000 --at 30s > world.svg draw the overlay and the path of one event\n"
      "  boato-sim gates                                measure every performance goal\n"
      "  boato-sim mutants                              test that the checkers detect deliberate bugs\n"
      "The same seed gives the same run, byte for byte. Exit codes: 0 passed, 2 usage error, 7 a check "
      "failed.");
  Options o;
  app.add_option("--folder", o.folder, "Folder with the scenario files")->capture_default_str();

  auto* list_command = app.add_subcommand("list", "List the scenarios");
  auto* run_command = app.add_subcommand("run", "Run one scenario, or a model of a real overlay");
  run_command->add_option("scenario", o.scenario, "Scenario name, or a path to a .sim file");
  auto* topology_option =
      run_command
          ->add_option("--topology", o.topology, "Simulate the output of 'boato topo json'; - is stdin")
          ->type_name("FILE");
  run_command->add_option("--scale", o.scale, "With --topology: every peer exists N times, with its load")
      ->type_name("N")
      ->check(CLI::Range(std::size_t{1}, simulated_peers_max))
      ->needs(topology_option);
  run_command->add_option("--lose", o.lose, "With --topology: this node or site loses power; may be repeated")
      ->type_name("NAME")
      ->allow_extra_args(false)
      ->needs(topology_option);
  run_command->add_option("--seed", o.seed, "Seed for all random choices")->capture_default_str();
  run_command->add_option("--peers", o.peers, "Override the number of peers");
  run_command->add_flag("--json", o.json, "One JSON object instead of text");
  run_command->add_flag("--baselines", o.baselines,
                        "Also send the same events by flooding and Plumtree, and compare");
  run_command->add_flag("--trace", o.trace, "Print every effect of every peer");
  run_command->add_flag("--show", o.show, "Print the scenario and stop");
  run_command->add_flag("--quiet", o.quiet, "No progress on stderr");
  run_command->footer(
      "Examples:\n"
      "  boato-sim run loss-crash-1000 --seed 7 --json | jq .figures.lost\n"
      "  boato topo json | boato-sim run --topology - --scale 10\n"
      "  boato-sim run --topology net.json --lose gateway-1 --lose site:east\n"
      "With --topology, the exit code is 0 even if events are lost or the overlay splits.");

  auto* swarm_command = app.add_subcommand("swarm", "Run random scenarios, one per seed");
  swarm_command->add_option("--seeds", o.seeds, "Number of seeds")->capture_default_str();
  swarm_command->add_option("--from", o.from, "The first seed")->capture_default_str();
  swarm_command->add_option("--peers", o.range, "Range of the number of peers per scenario")
      ->capture_default_str();
  swarm_command->add_flag("--causal", o.causal, "Topics have causal order and more publishers");
  swarm_command->add_flag("--disks", o.disks, "Reliable topics are stored by replicas, with disk faults");
  swarm_command->add_flag("--targets", o.targets, "Many events are addressed to a subset of the members");
  swarm_command->add_flag("--total", o.total, "Reliable topics have a total order");
  swarm_command->add_flag("--devices", o.devices, "Leaves, and peers with an outbox");
  swarm_command->add_flag("--thin", o.thin, "Thin and long links, large events and slow processors");
  swarm_command->add_flag("--long", o.long_faults, "Faults last up to 30 minutes, and overlap");
  swarm_command->add_flag("--mixed", o.mixed, "Each seed selects its own kinds of topics");
  swarm_command->add_flag("--sites", o.sites, "The peers are at two to four sites, and have filters");
  swarm_command->add_flag("--domains", o.domains, "Each topic becomes a domain of two or three topics");
  swarm_command->add_flag("--queues", o.queues, "Work queues take the place of topics (default: 4-12 peers)");
  swarm_command->add_flag("--names", o.names,
                          "Peers create and remove the same topics during partitions (default: 4-12 peers)");
  swarm_command->add_flag("--programs", o.programs,
                          "Whole peers run programs on the public API (default: 4-12 peers)");
  swarm_command->add_flag("--identity", o.identity,
                          "Addresses, clocks and data folders repeat, and all servers are replaced");
  swarm_command->add_flag("--unsigned", o.unsigned_topics, "The topics of events are unsigned")
      ->excludes("--queues", "--names", "--identity");
  swarm_command->add_flag("--uniform", o.uniform,
                          "Reliable topics are uniform, and members crash right after a delivery");
  swarm_command
      ->add_option("--outbound", o.outbound, "Percentage of peers that cannot be dialled, as behind a NAT")
      ->check(CLI::Range(0, 100));
  swarm_command->add_option("--jobs", o.jobs, "Number of parallel runs")->capture_default_str();
  swarm_command->add_flag("--json", o.json, "One JSON object per seed");
  swarm_command->add_flag("--trace", o.trace, "Print every effect of every peer");
  swarm_command->add_flag("--show", o.show, "Print each generated scenario before running it");
  swarm_command->add_flag("--quiet", o.quiet, "No progress on stderr");
  swarm_command->footer(
      "Each seed selects a mix of faults: loss, duplicates, forged events, one-way and two-way partitions,\n"
      "crashes, restarts with and without the key, pauses, slow peers, clock jumps and tiny queues.\n"
      "After the faults end, the checkers verify that no event is lost, duplicated or out of order,\n"
      "gaps are exact, rosters and directories agree, links and meshes are symmetric, and idle traffic is "
      "low.\n"
      "Examples:\n"
      "  boato-sim swarm --seeds 2000 --peers 16-128 --jobs 2\n"
      "  boato-sim swarm --seeds 1 --from 8123 --peers 16-128 --show      print the scenario of one seed");

  auto* topo_command = app.add_subcommand("topo", "Draw the overlay and the path of one event");
  topo_command->add_option("scenario", o.scenario, "Scenario name, or a path to a .sim file")->required();
  topo_command->add_option("--seed", o.seed)->capture_default_str();
  topo_command->add_option("--peers", o.peers, "Override the number of peers");
  topo_command->add_option("--at", o.at, "Virtual time of the snapshot")->capture_default_str();
  topo_command->add_option("--format", o.format, "tree, json, dot or svg")->capture_default_str();
  topo_command->add_flag("--json", o.json, "With --format tree: one JSON object per peer");
  topo_command->footer(
      "Follows the newest event of the first topic; --format json is what boato-topo reads.\n"
      "Example: boato-sim topo quiet-1000 --peers 60 --at 25s > world.svg");

  auto* mutants_command =
      app.add_subcommand("mutants", "Enable deliberate bugs (mutants) and test that a checker detects each");
  mutants_command->add_option("--seeds", o.seeds, "Maximum number of seeds per mutant")->default_str("500");
  mutants_command->add_option("--from", o.from, "The first seed")->capture_default_str();
  mutants_command->add_option("--jobs", o.jobs, "Number of parallel runs")->capture_default_str();
  mutants_command->add_option("--fault", o.only, "Run only the mutant with this number");
  mutants_command->add_flag("--json", o.json, "One JSON object per mutant");
  mutants_command->add_flag("--quiet", o.quiet, "No progress on stderr");
  mutants_command->footer(
      "A mutant breaks one rule of the core on purpose. Mutants need a build with -DBOATO_MUTANTS=ON.\n"
      "Each runs in random scenarios, or in its own small scenario, until a checker or an assertion fails.\n"
      "Exit code 7 if fewer than 95 % are found.\n"
      "Examples:\n"
      "  boato-sim mutants --jobs 2                     run all mutants\n"
      "  boato-sim mutants --fault 203 --seeds 2000     run one mutant with more seeds\n"
      "  boato-sim mutants --json | jq -r 'select(.found | not) | .what'");

  auto* gates_command =
      app.add_subcommand("gates", "Measure every performance goal and compare it with the best known result");
  gates_command->add_option("--seeds", o.seeds, "Runs per scenario")->default_str("8");
  gates_command->add_option("--from", o.from, "The first seed")->capture_default_str();
  gates_command->add_option("--row", o.rows, "Run only these goals or scenarios, such as M3,crash-95")
      ->delimiter(',');
  gates_command->add_option("--journal", o.journal,
                            "File that records the figures of each run; recorded runs are not repeated");
  gates_command->add_option("--peers", o.peers, "Override the number of peers");
  gates_command->add_option("--jobs", o.jobs, "Number of parallel runs, each in its own process")
      ->capture_default_str();
  gates_command->add_flag("--json", o.json, "One JSON array instead of text");
  gates_command->add_flag("--quiet", o.quiet, "No progress on stderr");
  gates_command->footer(
      "The worst seed is compared with the goal.\n"
      "A * marks the share of nodes that do all the sending in a shared tree.\n"
      "Examples:\n"
      "  boato-sim gates                          the whole table, 8 seeds each\n"
      "  boato-sim gates --row M1 --large         one goal with 10,000 peers: 10 GB per job\n"
      "  boato-sim gates --large --journal runs   all goals, resumable (use a new file for each build)\n"
      "  boato-sim gates --seeds 1 --jobs 4       a first look, four runs at a time\n"
      "  boato-sim gates --json | jq '.[] | select(.verdict == \"missed\")'\n"
      "Exit codes: 0 all goals met, 2 usage error, 7 a goal was missed.");

  for (auto* command : {run_command, gates_command}) {
    command->add_flag("--large", o.large, "Apply the scenario lines that begin with 'large:' (10,000 peers)");
    command->add_flag("--introduced", o.introduced,
                      "Skip the join phase: use one seed per 1,000 peers and preload the rosters");
  }

  topology_option->excludes("scenario", "--peers", "--baselines", "--trace", "--show", "--large",
                            "--introduced");

  auto* figures_command = app.add_subcommand("figures", "List the figures that gates may name");

  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& e) {
    return app.exit(e) == 0 ? 0 : exit_usage;
  }
  if (*mutants_command && mutants_command->count("--seeds") == 0) o.seeds = 500;
  if (*gates_command && gates_command->count("--seeds") == 0) o.seeds = 8;
  if ((o.queues || o.names || o.programs) && swarm_command->count("--peers") == 0) o.range = "4-12";
  std::signal(SIGABRT, on_abort);
  if (*list_command) return list(o);
  if (*topology_option) return forecast(o);
  if (*run_command && run_command->count("scenario") == 0)
    return fail_usage("run needs a scenario ('boato-sim list' names them), or --topology FILE");
  if (*run_command) return play(o);
  if (*swarm_command) return swarm(o);
  if (*topo_command) return topo(o);
  if (*gates_command) return gates(o);
  if (*mutants_command) return mutants(o);
  if (*figures_command)
    for (const FigureName& f : figure_names())
      std::cout << f.name << std::string(f.name.size() < 22 ? 22 - f.name.size() : 1, ' ') << f.means
                << (f.unit.empty() ? "" : " (" + std::string{f.unit} + ")") << "\n";
  return 0;
}
