// SPDX-License-Identifier: Apache-2.0
// The simulator's model of NATs, segments and blocked pairs.
#include "tools/sim/engine/reachability.hpp"

#include "tools/sim/runner/run.hpp"

#include <gtest/gtest.h>

namespace boato::sim {
namespace {

Reachability reach_of(const ReachPlan& plan, std::uint32_t seeds, std::uint32_t count) {
  Reachability reach{plan, seeds, Rng{1}};
  for (std::uint32_t i = 0; i < count; ++i) reach.add_peer();
  return reach;
}

Scenario reach_scenario(const std::string& text) {
  ScenarioError error;
  const auto scenario = parse_scenario(text, "test", error);
  EXPECT_TRUE(scenario) << error.text;
  return scenario.value_or(Scenario{});
}

TEST(Reachability, OutboundOnlyPeersDialButAreNotDialled) {
  const Reachability reach = reach_of({.outbound_only = 0.8}, 3, 50);

  std::uint32_t outbound = 0;
  for (std::uint32_t peer = 1; peer < 50; ++peer) {
    outbound += reach.outbound_only(peer) ? 1 : 0;
    EXPECT_TRUE(reach.can_dial(peer, 0));
    EXPECT_EQ(reach.can_dial(0, peer), !reach.outbound_only(peer));
  }
  EXPECT_EQ(outbound, 40U);
  EXPECT_FALSE(reach.outbound_only(2));
}

TEST(Reachability, SegmentsFormALine) {
  const Reachability reach = reach_of({.outbound_only = 1, .segments = 5}, 4, 30);

  EXPECT_TRUE(reach.can_dial(0, 1));
  EXPECT_FALSE(reach.can_dial(0, 2));
  EXPECT_TRUE(reach.connects([](std::uint32_t) { return true; }, 30));
  EXPECT_FALSE(reach.connects([](std::uint32_t peer) { return peer != 1; }, 30));
}

TEST(Reachability, BlockedPairsAreSymmetricAndSpareSeeds) {
  const Reachability reach = reach_of({.blocked_pairs = 0.5}, 1, 41);

  std::uint32_t blocked = 0;
  for (std::uint32_t a = 1; a < 41; ++a) {
    EXPECT_TRUE(reach.can_dial(a, 0));
    for (std::uint32_t b = 1; b < a; ++b) {
      EXPECT_EQ(reach.can_dial(a, b), reach.can_dial(b, a));
      blocked += reach.can_dial(a, b) ? 0 : 1;
    }
  }
  EXPECT_NEAR(blocked, 390, 60);  // half of 780
}

TEST(Reachability, TheTransportTimesOutOnPeersBehindANat) {
  sim::Run open{reach_scenario("peers = 12\n"), {}};
  sim::Run nats{reach_scenario("peers = 12\n[network]\noutbound_only = 50%\n"), {}};

  open.until(std::chrono::seconds{20});
  nats.until(std::chrono::seconds{20});

  EXPECT_EQ(open.world().network().transport().counters().timed_out, 0U);
  EXPECT_GT(nats.world().network().transport().counters().timed_out, 0U);
}

TEST(Reachability, ASeedIsRestartedOnlyIfNoOtherPeerCanRelay) {
  const auto seed_returns = [](const std::string& outbound_only) {
    sim::Run run{reach_scenario("peers = 8\nseeds = 1\n[network]\noutbound_only = " + outbound_only +
                                "\n[timeline]\nat 15s crash all among-seeds\n"),
                 {}};
    run.until(std::chrono::seconds{30});
    return run.world().peer(0).up();
  };

  EXPECT_TRUE(seed_returns("100%"));
  EXPECT_FALSE(seed_returns("50%"));
}

TEST(Reachability, SurvivesTheScenarioFormat) {
  Scenario scenario;
  scenario.about = "restricted";
  scenario.reach = {.outbound_only = 0.75, .no_listener = 0.5, .segments = 3, .blocked_pairs = 0.25};

  const ReachPlan read = reach_scenario(to_text(scenario)).reach;

  EXPECT_EQ(read.outbound_only, 0.75);
  EXPECT_EQ(read.no_listener, 0.5);
  EXPECT_EQ(read.segments, 3U);
  EXPECT_EQ(read.blocked_pairs, 0.25);
}

}  // namespace
}  // namespace boato::sim
