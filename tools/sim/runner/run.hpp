// SPDX-License-Identifier: Apache-2.0
// Plays a scenario: makes the world, applies the timeline, heals, judges, and takes the figures.
#pragma once

#include "tools/sim/metrics/figures.hpp"
#include "tools/sim/runner/scenario.hpp"
#include "tools/sim/runner/summary.hpp"
#include "tools/sim/world/world.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace boato::sim {

struct RunOptions {
  std::uint64_t seed = 1;
  std::function<void(const std::string&)> trace{};
  std::function<void(Time now, Duration total)> progress{};  // now and then
  bool stop_at_violation = false;
  bool baselines = false;  // or the scenario asks for them
};

struct GateResult {
  Gate gate;
  double value = 0;
  bool held = false;
};

struct Report {
  std::string scenario;
  std::uint64_t seed = 0;
  std::uint64_t trace_hash = 0;
  Summary summary;
  Figures figures;
  bool baselines = false;  // their figures are there
  std::vector<GateResult> gates;
  std::vector<Violation> violations;  // the first ones
  struct KindLine {
    std::string kind;
    std::uint64_t frames = 0, bytes = 0;
  };
  std::vector<KindLine> kinds;  // by bytes, most first; without bodies
  std::vector<std::pair<std::string, std::uint64_t>> notes;
  [[nodiscard]] bool good() const;
};
// A few lines for a user. to_text() has all figures.
[[nodiscard]] std::string summary_text(const Report& report);
[[nodiscard]] std::string to_text(const Report& report);
[[nodiscard]] std::string to_json(const Report& report);

class Run {
 public:
  Run(Scenario scenario, RunOptions options);
  ~Run();

  void until(Duration at);  // virtual time; the faults of the timeline included
  Report finish();          // plays the rest, heals, judges
  // Goes on as another scenario that opens alike (opening.hpp), while neither opening is over.
  void turn_into(Scenario other);
  [[nodiscard]] World& world() { return *world_; }
  [[nodiscard]] const Scenario& scenario() const { return scenario_; }

 private:
  struct TopicOf {
    std::uint32_t plan = 0, topic = 0;
    std::vector<std::uint32_t> subscribers;
  };

  void set_up();
  void add_publishers(const TopicOf& topic);
  void begin_timeline();
  std::vector<std::uint32_t> choose(const Share& who, const std::function<bool(std::uint32_t)>& from);
  std::uint32_t join_peer(Time when);
  void watch_joining();
  void watch_whole();
  void watch_relays(Duration split_for);
  [[nodiscard]] bool split() const;
  void restart_seeds();
  void await_verdicts();
  // timeline.cpp
  void plan(const Action& action);
  [[nodiscard]] Duration random_wait(Duration each);
  void act(const Action& action);
  void undo_later(const Action& action, std::function<void()> undo);
  [[nodiscard]] static Filter draw_filter(Rng& rng, double part);
  [[nodiscard]] Filter other_filter(const Filter& was, double part);
  [[nodiscard]] Filter filter_around(std::uint32_t peer, double part);
  // measure.cpp
  void measure(Report& report);
  void summarise(Summary& summary);
  void measure_spread(Figures& figures);
  void measure_load(Figures& figures);
  void measure_trouble(Figures& figures);
  void measure_graph(Figures& figures);
  void measure_idle(Figures& figures);

  Scenario scenario_;
  RunOptions options_;
  Rng rng_;
  std::unique_ptr<World> world_;
  std::vector<TopicOf> topics_;
  std::set<std::uint32_t> absent_;       // Crashed peers that return at a planned time.
  std::optional<LinkMeter> link_meter_;  // It starts again at the first publish.
  std::vector<LinkRate> link_rates_;     // at the end of `duration`
  Traffic at_first_publish_;
  Traffic publishing_;                                // from the first publish to the end of `duration`
  Traffic idle_;                                      // within the window `idle`, once that is over
  std::uint64_t idle_changes_ = 0, idle_rounds_ = 0;  // likewise
  std::uint64_t changes_ = 0;                         // of membership: joins, departures, crashes, restarts
  std::size_t seed_neighbours_ = 0;                   // at most
  Time one_component_ = never, rosters_full_ = never;
  Time all_started_{}, all_joined_ = never;
  Duration done_{0};
  bool opening_ = false;  // publishers and timeline are still to come
  std::uint8_t next_side_ = 1;
  double real_seconds_ = 0, core_seconds_ = 0;
};

}  // namespace boato::sim
