// SPDX-License-Identifier: Apache-2.0
// Real peers in simulated worlds. A failure prints the command that replays it.
#include "tools/sim/campaign/swarm_play.hpp"
#include "tools/sim/monitors/overlay_survey.hpp"
#include "tools/sim/queues/queue_play.hpp"
#include "tools/sim/runner/run.hpp"

#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <sstream>
#include <string>

namespace boato::sim {
namespace {

Report play(const Scenario& scenario, std::uint64_t seed) {
  RunOptions options;
  options.seed = seed;
  return Run{scenario, options}.finish();
}

Scenario small(const std::string& name, std::uint32_t peers) {
  ScenarioError error;
  auto s = load_scenario(name, "tools/sim/scenarios", error);
  EXPECT_TRUE(s) << error.text;
  if (!s) return {};
  s->peers = peers;
  s->check_every = 16;
  return *s;
}

void expect_good(const std::string& name, std::uint32_t peers, std::uint64_t seed = 1) {
  const Report report = play(small(name, peers), seed);
  EXPECT_TRUE(report.good()) << to_text(report) << "replay: boato-sim run " << name << " --seed " << seed
                             << " --peers " << peers;
  EXPECT_GT(report.figures.get("deliveries"), 0);
}

TEST(World, SameSeedSameTrace) {
  const Scenario s = draw_scenario(5, 12, 12);

  const Report first = play(s, 5), second = play(s, 5);

  EXPECT_EQ(first.trace_hash, second.trace_hash);
  EXPECT_EQ(first.figures.get("frames"), second.figures.get("frames"));
}

TEST(World, SameSeedSameTraceOverRealLinks) {
  const Scenario s = small("full-links", 10);

  EXPECT_EQ(play(s, 3).trace_hash, play(s, 3).trace_hash);
}

TEST(World, OtherSeedOtherTrace) {
  const Scenario s = draw_scenario(5, 12, 12);

  EXPECT_NE(play(s, 5).trace_hash, play(s, 6).trace_hash);
}

TEST(World, OnePeerAloneIsAWorld) {
  Scenario s = small("quiet-1000", 1);

  const Report report = play(s, 1);

  EXPECT_EQ(report.figures.get("violations"), 0);
  EXPECT_EQ(report.figures.get("deliveries"), report.figures.get("events"));
}

TEST(Scenarios, Quiet) {
  Scenario s = small("quiet-1000", 100);
  s.gates.clear();

  const Report report = play(s, 1);

  EXPECT_TRUE(report.good()) << to_text(report);
  EXPECT_LE(report.figures.get("redundancy"), 0.01);
  EXPECT_LE(report.figures.get("last_hop"), 5);
}
TEST(Scenarios, MembersThatAreIntroducedKnowEachOtherAtOnce) {
  Scenario s = small("select-10", 100);
  s.introduced = true;
  sim::Run run{s, {}};

  run.until(std::chrono::milliseconds{14'999});
  EXPECT_LT(roster_coverage(run.world().cluster()), 0.01);
  run.until(std::chrono::seconds{15});
  EXPECT_EQ(roster_coverage(run.world().cluster()), 1);

  const Report report = run.finish();
  EXPECT_TRUE(report.good()) << to_text(report);
}
// 156 members make slices of 19 and 20, as 10,000 do; and the links that were tried as fingers end meanwhile.
TEST(Scenarios, InACalmWorldTheTreeAloneReachesAll) {
  Scenario s = small("sources-10", 156);
  s.topics[0].publishers = {1.0, 0};
  s.topics[0].rate = 0.2;
  s.check_every = 0;

  const Report report = play(s, 2);

  EXPECT_LT(report.figures.get("latency_worst"), 400) << to_text(report);
  EXPECT_EQ(
      std::ranges::count_if(report.notes, [](const auto& n) { return n.first == "casts_undeliverable"; }), 0);
}
TEST(Scenarios, LossAndCrash) { expect_good("loss-crash-1000", 60); }
TEST(Scenarios, VanishingFramesAndCrash) { expect_good("vanish-crash-1000", 60); }
TEST(Scenarios, SilentCrash) { expect_good("silent-crash", 40); }
TEST(Scenarios, Churn) { expect_good("churn", 40); }
TEST(Scenarios, PartitionHeals) { expect_good("partition-heal", 40); }
TEST(Scenarios, OneWayCut) { expect_good("one-way-cut", 40); }
TEST(Scenarios, SlowMembers) { expect_good("slow-members", 40); }
TEST(Scenarios, RestartUnderTheSameKey) { expect_good("restart-same-key", 32); }
TEST(Scenarios, ManyTopics) { expect_good("many-topics", 32); }
TEST(Scenarios, FirstEvent) { expect_good("first-event", 32); }
TEST(Scenarios, Durable) { expect_good("durable", 24); }
TEST(Scenarios, DurableWithDiskTroubles) { expect_good("durable-faults", 24); }
TEST(Scenarios, HalvesApartOnDisk) { expect_good("partition-disk", 40); }
TEST(Scenarios, FiltersOnDisk) { expect_good("select-disk", 300); }
TEST(Scenarios, FilteringMembersPollForNumbers) { expect_good("select-ordered-faults", 12); }
TEST(Scenarios, FiltersOnDiskWithTroubles) { expect_good("select-disk-faults", 40); }
TEST(Scenarios, VotersReturn) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) expect_good("voters-return", 4, seed);
}
TEST(Scenarios, VotersSubscribe) { expect_good("voters-subscribe", 8, 2); }
TEST(Scenarios, FiltersChangeUnderChurn) { expect_good("select-churn", 160); }
TEST(Scenarios, FullLinks) { expect_good("full-links", 16); }
TEST(Scenarios, AnswersHaveHigherNumbers) { expect_good("answers", 12); }
TEST(Scenarios, Domains) { expect_good("domains", 40); }

// One test per seed, so that a failure names it and they run side by side.
class SwarmOf : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(SwarmOf, KeepsEveryRule) {
  const std::uint64_t seed = GetParam();
  const Report report = play(draw_scenario(seed, 8, 24), seed);

  EXPECT_TRUE(report.good()) << to_text(report) << "replay: boato-sim swarm --seeds 1 --from " << seed
                             << " --peers 8-24 --outbound 0";
}
INSTANTIATE_TEST_SUITE_P(Slice, SwarmOf, ::testing::Range<std::uint64_t>(1000, 1040));

class DiskSwarmOf : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(DiskSwarmOf, KeepsEveryRule) {
  const std::uint64_t seed = GetParam();
  const Report report = play(with_disks(draw_scenario(seed, 8, 24), seed), seed);

  EXPECT_TRUE(report.good()) << to_text(report) << "replay: boato-sim swarm --disks --seeds 1 --from " << seed
                             << " --peers 8-24 --outbound 0";
}
INSTANTIATE_TEST_SUITE_P(Slice, DiskSwarmOf, ::testing::Range<std::uint64_t>(2000, 2016));

class TotalSwarmOf : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(TotalSwarmOf, KeepsEveryRule) {
  const std::uint64_t seed = GetParam();
  const Report report = play(with_total(draw_scenario(seed, 8, 24), seed), seed);

  EXPECT_TRUE(report.good()) << to_text(report) << "replay: boato-sim swarm --total --seeds 1 --from " << seed
                             << " --peers 8-24 --outbound 0";
}
INSTANTIATE_TEST_SUITE_P(Slice, TotalSwarmOf, ::testing::Range<std::uint64_t>(3000, 3016));

class UniformSwarmOf : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(UniformSwarmOf, KeepsEveryRule) {
  const std::uint64_t seed = GetParam();
  const Report report = play(with_uniform(draw_scenario(seed, 8, 24), seed), seed);

  EXPECT_TRUE(report.good()) << to_text(report) << "replay: boato-sim swarm --uniform --seeds 1 --from "
                             << seed << " --peers 8-24 --outbound 0";
}
INSTANTIATE_TEST_SUITE_P(Slice, UniformSwarmOf, ::testing::Range<std::uint64_t>(28, 38));

class OrderedDiskSwarmOf : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(OrderedDiskSwarmOf, KeepsEveryRule) {
  const std::uint64_t seed = GetParam();
  const Report report = play(with_total(with_disks(draw_scenario(seed, 8, 24), seed), seed), seed);

  EXPECT_TRUE(report.good()) << to_text(report) << "replay: boato-sim swarm --disks --total --seeds 1 --from "
                             << seed << " --peers 8-24 --outbound 0";
}
INSTANTIATE_TEST_SUITE_P(Slice, OrderedDiskSwarmOf, ::testing::Range<std::uint64_t>(4000, 4016));

class DomainSwarmOf : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(DomainSwarmOf, KeepsEveryRule) {
  const std::uint64_t seed = GetParam();
  const bool total = seed % 2 == 0;
  const Scenario world = draw_scenario(seed, 8, 16);
  const Report report =
      play(with_domains(total ? with_total(world, seed) : with_causes(world, seed), seed), seed);

  EXPECT_TRUE(report.good()) << to_text(report) << "replay: boato-sim swarm "
                             << (total ? "--total" : "--causal") << " --domains --seeds 1 --from " << seed
                             << " --peers 8-16 --outbound 0";
}
INSTANTIATE_TEST_SUITE_P(Slice, DomainSwarmOf, ::testing::Range<std::uint64_t>(5000, 5012));

class SiteSwarmOf : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(SiteSwarmOf, MissesNoMatch) {
  const std::uint64_t seed = GetParam();
  Scenario world = with_sites(draw_scenario(seed, 8, 16), seed);
  if (seed % 3 == 1) world = with_total(world, seed);
  if (seed % 3 == 2) world = with_causes(world, seed);
  const Report report = play(world, seed);

  const char* kind = seed % 3 == 0 ? "" : seed % 3 == 1 ? "--total " : "--causal ";
  EXPECT_TRUE(report.good()) << to_text(report) << "replay: boato-sim swarm " << kind
                             << "--sites --seeds 1 --from " << seed << " --peers 8-16 --outbound 0";
}
INSTANTIATE_TEST_SUITE_P(Slice, SiteSwarmOf, ::testing::Range<std::uint64_t>(1, 13));

// 150: a member is far behind on a lossy link. 230 and 435: its questions go unanswered for a while.
// 312: the topic is causal and unreliable. 537: a hole is older than the subscription.
// 1317: causes are lost with their publisher. 1509: resent events overflow a link.
// 2337: a cause never comes. 3326: a cause names an unknown stream. 3370: the publisher's link is banned.
// 4202: a replica gets many scattered pieces.
TEST(SiteWorlds, HardOnesMissNoMatch) {
  const std::map<std::uint64_t, bool SwarmOptions::*> worlds{
      {150, &SwarmOptions::sites},   {230, &SwarmOptions::total},   {312, &SwarmOptions::causal},
      {435, &SwarmOptions::uniform}, {537, &SwarmOptions::disks},   {1317, &SwarmOptions::causal},
      {1509, &SwarmOptions::disks},  {2337, &SwarmOptions::causal}, {3326, &SwarmOptions::causal},
      {3370, &SwarmOptions::causal}, {4202, &SwarmOptions::total}};
  for (const auto& [seed, kind] : worlds) {
    SwarmOptions options;
    options.sites = options.*kind = true;
    const Report report = play(swarm_scenario(seed, options), seed);
    EXPECT_TRUE(report.good()) << seed << to_text(report);
  }
}

// Each of these worlds once stalled, lost a match or never came to rest.
TEST(SiteWorlds, RecoverFromFailedPublishersAndVoters) {
  using Kinds = std::vector<bool SwarmOptions::*>;
  const std::map<std::uint64_t, Kinds> worlds{
      {2209, {&SwarmOptions::total}},                        // a voter left, and another lost its state
      {2512, {&SwarmOptions::disks}},                        // five replicas propose moves at once
      {4619, {&SwarmOptions::disks, &SwarmOptions::total}},  // the first numbers of a new log are late
      {4704, {&SwarmOptions::disks, &SwarmOptions::causal}},
      {5148, {}},                      // a newcomer gets more old runs than a stream holds
      {5223, {&SwarmOptions::total}},  // the publisher and all replicas crash
      {5228, {&SwarmOptions::total}},
      {5244, {&SwarmOptions::total}},
      {5309, {&SwarmOptions::causal}},   // the filter changes while filtered numbers wait above a hole
      {5420, {&SwarmOptions::uniform}},  // two declarations with the same voters have two logs
      {5424, {&SwarmOptions::uniform}},  // a restarted replica hears of streams that nobody holds
      {6327, {&SwarmOptions::causal}},
      {7345, {&SwarmOptions::causal}},
      {7420, {&SwarmOptions::uniform}},  // restarted voters wait for payload that their leader has skipped
      {8801, {&SwarmOptions::targets}},  // NEWS of a stream comes before its publisher's roster entry
      {8223, {&SwarmOptions::total}},    // the first number is lost in a partition
      {8301, {&SwarmOptions::causal}},   // a member's ring neighbours are too new to want the offered events
      {8344, {&SwarmOptions::causal}},   // a dead publisher's events form more than 64 runs
      {8905, {&SwarmOptions::causal, &SwarmOptions::domains}},  // start positions follow a delivery
      {6410, {&SwarmOptions::uniform}},  // two members have only sparse changes to compare
      {10311, {&SwarmOptions::causal}},  // newcomers see causes in the streams of dead publishers
      {10345, {&SwarmOptions::causal}},
      {10533, {&SwarmOptions::disks}},  // a cause waits behind a hole; a replica gives up many holes
      {13708,
       {&SwarmOptions::disks, &SwarmOptions::causal}},  // a newcomer learns of an old hole in a sparse stream
      {14425, {&SwarmOptions::disks, &SwarmOptions::causal}},
      {7700,
       {&SwarmOptions::disks, &SwarmOptions::causal}}};  // start positions pass an event that is held back
  for (const auto& [seed, kinds] : worlds) {
    SwarmOptions options;
    options.sites = true;
    for (const auto kind : kinds) options.*kind = true;
    const Report report = play(swarm_scenario(seed, options), seed);
    EXPECT_TRUE(report.good()) << seed << to_text(report);
  }
}

// A round trip takes longer than a second, so events arrive long before the start positions.
TEST(CausalWorlds, ASlowStartKeepsTheOrder) {
  constexpr std::uint64_t seed = 14608;
  SwarmOptions options;
  options.disks = options.causal = true;

  const Report report = play(swarm_scenario(seed, options), seed);

  EXPECT_TRUE(report.good()) << to_text(report);
}

class NatSwarmOf : public ::testing::TestWithParam<std::uint64_t> {};

// In the worlds 19 and 22, searches for dead peers once flooded the relays at rest. World 112 is a line of
// five segments with 400 ms per hop.
TEST_P(NatSwarmOf, KeepsEveryRule) {
  const std::uint64_t seed = GetParam();
  const Report report = play(with_nats(draw_scenario(seed, 16, 64), seed, 0.8), seed);

  EXPECT_TRUE(report.good()) << to_text(report) << "replay: boato-sim swarm --outbound 80 --seeds 1 --from "
                             << seed << " --peers 16-64";
  EXPECT_GT(report.figures.get("links_relayed"), 0);
}
INSTANTIATE_TEST_SUITE_P(Slice, NatSwarmOf, ::testing::Values(15, 19, 22, 28, 112));

// Two seeds with 500 kB/s relay for all other peers. Their backlog takes over two minutes to drain.
TEST(NatWorlds, NothingIsLostBehindSaturatedRelays) {
  constexpr std::uint64_t seed = 2003;
  Scenario scenario = with_disks(with_nats(draw_scenario(seed, 8, 24), seed, 1), seed);
  scenario.quiet = std::chrono::seconds{160};
  const Report report = play(scenario, seed);

  EXPECT_TRUE(report.good()) << to_text(report);
}

TEST(Queues, TheSceneHoldsAndUsesEveryMechanism) {
  const Report report = play_queues(queue_scene(), {.seed = 1});

  EXPECT_TRUE(report.good()) << to_text(report);
  std::map<std::string, std::uint64_t> counts{report.notes.begin(), report.notes.end()};
  EXPECT_EQ(counts["strict_queues"], 2U);
  for (const char* name : {"acks", "checkpoints", "dead", "fed", "fenced", "forwards", "moves", "refusals",
                           "restores", "trimmed_queues", "witnessed"})
    EXPECT_GT(counts[name], 0U) << name;
}

// Forged frames make two voters refuse each other for a minute, and a third one has lost its disk.
TEST(Queues, AQueueDrainsAfterItsVotersHaveGivenUpOnEvents) {
  SwarmOptions swarm;
  swarm.peers_min = 4;
  swarm.peers_max = 12;

  const Report report = play_queues(with_queues(swarm_scenario(163, swarm), 163), {.seed = 163});

  EXPECT_TRUE(report.good()) << to_text(report);
}

// tests/sim/regressions.txt: seeds that once found something, each with a line on what it was.
TEST(Regressions, EverySeedThatOnceFailedHolds) {
  std::ifstream in{"tests/sim/regressions.txt"};
  ASSERT_TRUE(in);
  std::size_t played = 0;
  for (std::string line; std::getline(in, line);) {
    if (line.empty() || line[0] == '#') continue;
    std::istringstream words{line};
    std::uint64_t seed = 0;
    std::uint32_t least = 0, most = 0;
    std::string kind;
    ASSERT_TRUE(words >> seed >> least >> most >> kind) << line;
    Scenario scenario = draw_scenario(seed, least, most);
    if (kind == "disks:") scenario = with_disks(std::move(scenario), seed);
    if (kind == "targets:") scenario = with_targets(std::move(scenario), seed);
    if (kind == "total:" || kind == "domains:") scenario = with_total(std::move(scenario), seed);
    if (kind == "domains:") scenario = with_domains(std::move(scenario), seed);
    SwarmOptions swarm;
    swarm.peers_min = least;
    swarm.peers_max = most;
    const Report report = kind == "queues:"
                              ? play_queues(with_queues(swarm_scenario(seed, swarm), seed), {.seed = seed})
                              : play(scenario, seed);
    EXPECT_TRUE(report.good()) << line << "\n" << to_text(report);
    ++played;
  }
  EXPECT_GT(played, 0U);
}

}  // namespace
}  // namespace boato::sim
