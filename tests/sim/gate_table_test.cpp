// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/campaign/gate_table.hpp"

#include "tools/sim/campaign/gate_play.hpp"
#include "tools/sim/runner/opening.hpp"
#include "tools/sim/runner/run.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <unistd.h>

#include <map>
#include <string>
#include <vector>

namespace boato::sim {
namespace {

using ::testing::HasSubstr;

GateMeasured measured(Gate::Is is, double goal, std::vector<double> values) {
  GateMeasured m;
  m.gate = {"lost", is, goal};
  m.values = std::move(values);
  return m;
}

TEST(GateTable, EveryRowThatIsNotOpenIsAGateOfAScenarioOfTheTree) {
  for (const GateRow& row : gate_rows()) {
    if (row.open()) continue;
    for (const Size size : {Size::small, Size::large}) {
      ScenarioError error;
      const auto scenario = load_scenario(std::string{row.scenario}, "tools/sim/scenarios", error, size);
      ASSERT_TRUE(scenario) << error.text;
      EXPECT_TRUE(gate_of(row, *scenario)) << row.scenario << " does not name " << row.figure;
    }
  }
}

TEST(GateTable, TheWorstSeedIsTheFarthestFromTheGoal) {
  EXPECT_EQ(measured(Gate::Is::at_least, 1, {0.5, 0.9, 1}).worst(), 0.5);
  EXPECT_EQ(measured(Gate::Is::at_most, 1, {0.5, 0.9, 1}).worst(), 1);
  EXPECT_EQ(measured(Gate::Is::equal, 1, {0.5, 0.9, 1.2}).worst(), 0.5);
  EXPECT_EQ(measured(Gate::Is::equal, 1, {0.9, 1, 1.2}).worst(), 1.2);
}

TEST(GateTable, OneMissedSeedMissesTheGoal) {
  EXPECT_TRUE(measured(Gate::Is::at_most, 1, {0, 0, 1}).held());
  EXPECT_FALSE(measured(Gate::Is::at_most, 1, {0, 0, 2}).held());
  EXPECT_FALSE(measured(Gate::Is::equal, 1, {0, 1}).held());
}

TEST(GateTable, ARunThatBrokeAClaimMissesTheGoalAndIsTold) {
  GateMeasured m = measured(Gate::Is::at_most, 1, {0});
  m.broken = 1;

  EXPECT_FALSE(m.held());
  EXPECT_THAT(line_of(gate_rows().front(), m), HasSubstr("1 runs failed an assertion"));
  EXPECT_FALSE(measured(Gate::Is::at_most, 1, {}).held());
}

TEST(GatePlay, AsManyJobsAsOneWishGiveTheSameFigures) {
  ScenarioError error;
  const auto small = parse_scenario(
      "peers = 5\njoining = 1s\nduration = 8s\nquiet = 2s\n[topic news]\nmembers = all\npublish = 4s .. 8s\n",
      "x.sim", error);
  ASSERT_TRUE(small) << error.text;
  const auto play = [&](std::size_t jobs) {
    std::map<std::uint64_t, double> frames;
    GatePlan plan;
    plan.from = 3;
    plan.seeds = 4;
    plan.jobs = jobs;
    play_for_gates({*small}, plan, [&](const GateRun& run) {
      EXPECT_TRUE(run.ended);
      frames[run.seed] = run.get("frames");
    });
    return frames;
  };

  const auto alone = play(1);

  EXPECT_EQ(alone.size(), 4U);
  EXPECT_GT(alone.at(3), 0);
  EXPECT_NE(alone.at(3), alone.at(4));
  EXPECT_EQ(play(3), alone);
}

Scenario parsed(const std::string& text, Size size = Size::small) {
  ScenarioError error;
  return parse_scenario("peers = 12\njoining = 1s\nduration = 15s\nquiet = 2s\n" + text, "x.sim", error, size)
      .value();
}

std::vector<GateRun> played(const std::vector<Scenario>& scenarios, const std::string& journal = {}) {
  std::vector<GateRun> runs(scenarios.size());
  play_for_gates(scenarios, {.seeds = 1, .journal = journal},
                 [&](const GateRun& run) { runs[run.scenario] = run; });
  return runs;
}

TEST(GatePlay, ARunThatEndsItsProcessHasNotEnded) {
  Scenario broken = parsed("[topic t]\nwildcard = true\n");
  broken.topics[0].name = "#";  // which makes no pattern

  const auto runs = played({broken, parsed("")});

  EXPECT_FALSE(runs[0].ended);
  EXPECT_TRUE(runs[1].ended);
}

TEST(GatePlay, ScenariosThatShareAnOpeningHaveTheFiguresOfEachAlone) {
  const std::string opening = "introduced = true\n[topic t]\n";
  const std::vector<Scenario> all{
      parsed(opening + "publishers = 3\npublish = 12s .. 15s\n"),
      parsed("baselines = true\n" + opening + "rate = 5/s\npublish = 9s .. 15s\n[timeline]\nat 8s crash 2\n"),
      parsed(opening + "selectivity = 30%\npublish = 9s .. 15s\n")};
  ASSERT_TRUE(open_alike(all[0], all[1]));
  ASSERT_FALSE(open_alike(all[0], all[2]));

  for (const GateRun& run : played(all)) {
    const Report alone = sim::Run{all[run.scenario], {}}.finish();
    EXPECT_GT(run.get("deliveries"), 0);
    for (const char* figure : {"frames", "deliveries", "latency_worst"})
      EXPECT_EQ(run.get(figure), alone.figures.get(figure)) << figure;
  }
}

TEST(GatePlay, WhatTheJournalHasIsNotPlayedAgainUnlessItsScenarioIsAnother) {
  const std::string journal = testing::TempDir() + "gates-" + std::to_string(getpid());
  const std::string text = "small: peers = 3\nlarge: peers = 7\n";
  const auto first = played({parsed(text)}, journal);

  const auto again = played({parsed(text), parsed(text, Size::large)}, journal);

  EXPECT_EQ(again[0].figures, first[0].figures);  // its real seconds too
  EXPECT_EQ(again[0].get("peers"), 3);
  EXPECT_EQ(again[1].get("peers"), 7);
  unlink(journal.c_str());
}

}  // namespace
}  // namespace boato::sim
