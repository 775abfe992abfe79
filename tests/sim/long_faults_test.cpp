// SPDX-License-Identifier: Apache-2.0
// Worlds whose faults outlast the timers, and saved worlds that have exposed a fault.
#include "overlay/core/outbox/outbox_view.hpp"
#include "tools/sim/campaign/swarm_play.hpp"
#include "tools/sim/identity/identity_play.hpp"
#include "tools/sim/identity/identity_site.hpp"
#include "tools/sim/programs/program_play.hpp"
#include "tools/sim/runner/run.hpp"

#include <gtest/gtest.h>

#include <string>

namespace boato::sim {
namespace {

Report run_with_seed(const Scenario& scenario, std::uint64_t seed) {
  RunOptions options;
  options.seed = seed;
  return Run{scenario, options}.finish();
}

class LongFaults : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(LongFaults, BreakNoRule) {
  SwarmOptions options;
  options.mixed = options.long_faults = true;
  options.peers_min = 6;
  options.peers_max = 10;
  const Report report = run_with_seed(swarm_scenario(GetParam(), options), GetParam());

  EXPECT_TRUE(report.good()) << to_text(report)
                             << "replay: boato-sim swarm --mixed --long --peers 6-10 --seeds 1 --from "
                             << GetParam();
}
INSTANTIATE_TEST_SUITE_P(Seeds, LongFaults, ::testing::Range<std::uint64_t>(1, 101));

// The test build uses Clang, and the packages use GCC. A seed that a user reports must give the same world in
// both.
TEST(LongWorlds, EveryCompilerDrawsTheSameFaults) {
  SwarmOptions options;
  options.mixed = options.long_faults = true;
  options.peers_min = 6;
  options.peers_max = 14;
  const std::string world = to_text(swarm_scenario(994011, options));

  for (const char* fault :
       {"at 15626482us disk-slow 48.6% for 11266679us", "at 46175684us partition 10% for 368922ms"})
    EXPECT_NE(world.find(fault), std::string::npos) << fault;
}

class ThinLinks : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(ThinLinks, CarryFewCopiesAndCalmDown) {
  SwarmOptions options;
  options.mixed = options.thin = true;
  options.peers_min = 5;
  options.peers_max = 9;
  const Report report = run_with_seed(swarm_scenario(GetParam(), options), GetParam());

  EXPECT_TRUE(report.good()) << to_text(report) << "replay: " << replay_of(options, GetParam());
}
INSTANTIATE_TEST_SUITE_P(Seeds, ThinLinks, ::testing::Range<std::uint64_t>(1, 21));

class Devices : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(Devices, BreakNoRule) {
  SwarmOptions options;
  options.mixed = options.long_faults = options.devices = true;
  options.peers_min = 5;
  options.peers_max = 8;
  const Report report = run_with_seed(swarm_scenario(GetParam(), options), GetParam());
  EXPECT_TRUE(report.good()) << to_text(report) << "replay: " << replay_of(options, GetParam());
}

INSTANTIATE_TEST_SUITE_P(Seeds, Devices, ::testing::Range<std::uint64_t>(2, 14));
INSTANTIATE_TEST_SUITE_P(FormerFaults, Devices, ::testing::Values(32, 52, 54, 301));

class Identity : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(Identity, BreaksNoRule) {
  const Report report = play_identity(draw_identity_plan(GetParam()), {.seed = GetParam()});
  ASSERT_TRUE(report.good()) << report.violations.front().what
                             << "\nreplay: boato-sim swarm --identity --seeds 1 --from " << GetParam();
  EXPECT_GT(report.figures.get("deliveries"), 0);
}
INSTANTIATE_TEST_SUITE_P(Seeds, Identity, ::testing::Range<std::uint64_t>(1, 25));

Report play_program_world(std::uint64_t seed, bool long_faults = false) {
  const SwarmOptions options{.long_faults = long_faults, .peers_min = 4, .peers_max = 12};
  return play_programs(with_programs(swarm_scenario(seed, options), seed), {.seed = seed});
}

class Programs : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(Programs, BreakNoRule) {
  const Report report = play_program_world(GetParam());
  ASSERT_TRUE(report.good()) << report.violations.front().what
                             << "\nreplay: boato-sim swarm --programs --seeds 1 --from " << GetParam();
  EXPECT_GT(report.figures.get("deliveries"), 0);
}
INSTANTIATE_TEST_SUITE_P(Seeds, Programs, ::testing::Range<std::uint64_t>(1, 9));

TEST(ProgramWorld, APublisherThatIsCutOffBeyondTheRetentionGetsAnswers) {
  const Report report = play_program_world(1185, true);
  EXPECT_TRUE(report.good()) << to_text(report);
}

// Long worlds with programs that have found a fault: the seed, and whether the world has devices.
class SavedProgramWorld : public testing::TestWithParam<std::tuple<std::uint64_t, bool>> {};

TEST_P(SavedProgramWorld, BreaksNoRule) {
  const auto [seed, has_devices] = GetParam();
  SwarmOptions options{.long_faults = true, .peers_min = 5, .peers_max = seed < 1000 ? 9U : 12U};
  options.devices = has_devices;
  const Report report = play_programs(with_programs(swarm_scenario(seed, options), seed), {.seed = seed});

  EXPECT_TRUE(report.good()) << to_text(report);
  EXPECT_GT(report.figures.get("deliveries"), 0);
}
INSTANTIATE_TEST_SUITE_P(DeviceSeeds, SavedProgramWorld,
                         testing::Combine(testing::Values(102, 107, 1087, 2029, 2042, 3026, 3205, 3309, 3320,
                                                          7279, 20128, 20152, 20212, 20228, 20305, 30155,
                                                          30255, 30324, 40058, 40166, 53239, 55013, 55271,
                                                          56221, 62129, 65151, 67183, 71198),
                                          testing::Values(true)));
INSTANTIATE_TEST_SUITE_P(NodeSeeds, SavedProgramWorld,
                         testing::Combine(testing::Values(4022, 8137, 8171, 8223, 20485, 31020, 50730, 51515,
                                                          53673, 62683, 63844, 67645),
                                          testing::Values(false)));

// A storage node's seed is linked, but is not among its neighbours.
TEST(ProgramWorld, ALargeOverlayIsFounded) {
  constexpr std::uint64_t seed = 65977;
  SwarmOptions options{.long_faults = true, .peers_min = 20, .peers_max = 40};
  options.devices = true;
  const Report report = play_programs(with_programs(swarm_scenario(seed, options), seed), {.seed = seed});

  EXPECT_TRUE(report.good()) << to_text(report);
}

TEST(ProgramWorld, ASeedReplaysExactly) {
  const Report first = play_program_world(2), second = play_program_world(2);
  EXPECT_EQ(first.trace_hash, second.trace_hash);
  EXPECT_EQ(first.notes, second.notes);
  EXPECT_NE(first.trace_hash, play_program_world(3).trace_hash);
}

TEST(Outbox, ThatCannotDrainIsReportedAndCanBeDiscarded) {
  using std::chrono::seconds;
  constexpr std::uint32_t device = 3;
  const IdentityPlan plan{
      .network = {}, .is_leaf = {true}, .has_clock = std::vector(6, true), .episodes = {}};
  IdentitySite site{plan, {}};
  Lifecycle& machines = site.world().lifecycle();
  const auto outbox = [&] { return site.world().peer(device).core().outbox(); };
  site.start_servers();
  site.create_topics(nullptr);
  site.boot(device);
  site.stage().devices_publish = true;
  site.wait(seconds{10});
  machines.crash(1, false);
  machines.crash(2, false);
  site.wait(seconds{10});
  site.stage().devices_publish = false;
  machines.crash(device, false);
  site.boot(device);

  site.wait(seconds{30});
  ASSERT_EQ(outbox().size(), 2U);
  EXPECT_EQ(outbox()[0].obstacle, "");
  site.wait(seconds{60});
  for (const OutboxView& view : outbox()) {
    EXPECT_EQ(view.obstacle, "no majority of the replicas has been reachable for a minute");
    site.call(device, [&](PeerCore& core, Time) { core.discard_outbox(view.tag); });
  }

  site.wait(seconds{1});
  machines.crash(device, false);
  site.boot(device);
  EXPECT_TRUE(outbox().empty());
}

TEST(LongWorlds, LeavesAreOfflineForAWeek) {
  ScenarioError error;
  const auto scenario = load_scenario("week-offline", "tools/sim/scenarios", error);
  if (!scenario) FAIL() << error.text;
  const Report report = run_with_seed(*scenario, 1);
  EXPECT_TRUE(report.good()) << to_text(report);
  EXPECT_GT(report.figures.get("deliveries"), 3000);
}

TEST(LongFaults, FilteredEventsAreRepairedWithFewCopiesOverASlowUplink) {
  ScenarioError error;
  const auto scenario = load_scenario("select-slow-uplink", "tools/sim/scenarios", error);
  if (!scenario) FAIL() << error.text;
  const Report report = run_with_seed(*scenario, 1);
  EXPECT_TRUE(report.good()) << to_text(report);
  EXPECT_GT(report.figures.get("deliveries"), 500);
  EXPECT_LE(report.figures.get("received_copies"), 1.5);
}

// The name of a file is the seed that it needs.
class SavedWorld : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(SavedWorld, BreaksNoRule) {
  ScenarioError error;
  const auto scenario = load_scenario(std::to_string(GetParam()), "tools/sim/scenarios/regressions", error);
  if (!scenario) FAIL() << error.text;
  const Report report = run_with_seed(*scenario, GetParam());

  EXPECT_TRUE(report.good()) << to_text(report);
  EXPECT_GT(report.figures.get("deliveries"), 0);
}
INSTANTIATE_TEST_SUITE_P(
    Seeds, SavedWorld,
    ::testing::Values(7412, 12116, 12429, 15134, 15304, 15625, 500139, 500370, 500568, 500585, 500594, 500831,
                      500853, 501075, 501199, 501215, 501226, 501547, 501692, 600067, 600137, 600229, 600317,
                      600458, 601100, 601209, 601342, 601466, 601482, 602024, 603023, 603140, 603330, 603340,
                      603596, 604192, 603513, 603245, 602219, 603171, 610214, 610377, 610508, 610524, 610909,
                      610307, 610412, 610445, 610489, 610762, 610824, 610942, 604060, 610029, 610216, 630038,
                      630044, 630095, 630277, 630305, 630467, 630499, 630614, 630678, 630730, 630759, 630802,
                      630828, 630960, 631168, 631372, 631414, 631883, 632146, 632270, 632582, 633920, 633998,
                      634186, 634540, 634555, 634917, 635229, 635499, 635605, 635963, 636213, 636380, 637128,
                      640275, 641177, 641627, 642011, 643134, 643464, 644083, 645471, 645473, 700000, 700101,
                      702053, 710371, 710677, 710774, 646698, 647520, 710112, 710349, 720862, 721292, 721100,
                      721986, 721315, 722547, 722814, 722632, 723538, 724081, 724511, 724812, 724928, 725057,
                      725060, 726019, 727263, 727429, 727753, 733187, 735135, 735222, 770168, 9110014,
                      9110019, 9120003, 9130018, 9130056, 9130110, 9130124, 343, 442, 8, 9, 990068, 990136,
                      993482, 993533, 993630, 993971, 994056, 994251, 994710, 995085, 996592, 991633, 996236,
                      996933, 997120, 997511, 997940, 998555, 1000168, 1001425, 1001654, 1002397, 1004199,
                      1004595, 1004724, 1004851, 1007467, 1010083, 1010410, 1010910, 1011612, 991108, 1012383,
                      1006205, 1014392, 1015648, 1016450, 1017330, 1017620, 1018010, 1018738, 1020549,
                      1017719, 1021101, 1021928, 1024502));

}  // namespace
}  // namespace boato::sim
