// SPDX-License-Identifier: Apache-2.0
// What a peer answers about a name that it does not know, while it may be out of touch.
#include <boato/compaction.hpp>

#include "node/engine/api/key_value.hpp"
#include "node/engine/api/queue_opening.hpp"
#include "node/engine/api/request.hpp"
#include "overlay/fleet/node_register.hpp"
#include "tests/sim/true_answers.hpp"

namespace boato::sim {
namespace {

TEST_F(TrueAnswers, ARestartedMinorityCallsNoNameAbsentThatItHasMissed) {
  site.crash(0);
  site.pass(seconds{5});
  ASSERT_TRUE(open(1, "t", on_disk));
  site.crash(1);
  site.crash(2);
  site.lifecycle().start(0);
  const std::uint32_t leaf = site.add_device(true);
  site.pass(seconds{30});

  for (const std::uint32_t peer : {0U, leaf})
    EXPECT_EQ(site.await(peer, find_name_call(site.peer(peer), "t", within)).error().code, Errc::no_quorum);
}

TEST_F(TrueAnswers, AFrozenNodeOfANewOverlayHoldsUpNoDeclaration) {
  for (std::uint32_t round = 0; round < 12; ++round) {
    EngineSite young{3, {}, milliseconds{700 + 10 * round}};
    young.lifecycle().pause(round % 3);
    const std::uint32_t peer = (round + 1 + round / 6) % 3;

    const auto topic = young.await(peer, open_name_call(young.peer(peer), "t", on_disk, seconds{4}));

    EXPECT_TRUE(topic) << round << ": " << topic.error().detail;
  }
}

TEST_F(TrueAnswers, NeitherHalfOfAnEvenSplitDeniesATopicOfTheOther) {
  EngineSite four{4};
  four.cut_off({0, 2});
  four.pass(seconds{30});
  const auto declares = [&](std::uint32_t peer) {
    return four.await(peer, open_name_call(four.peer(peer), "t", on_disk, within)).has_value();
  };
  const std::uint32_t other = declares(0) ? 1 : 0;
  ASSERT_TRUE(other == 1 || declares(1));

  EXPECT_EQ(four.await(other, find_name_call(four.peer(other), "t", within)).error().code, Errc::no_quorum);
  EXPECT_EQ(four.await(1 - other, find_name_call(four.peer(1 - other), "u", within)).error().code,
            Errc::no_such);
}

TEST_F(TrueAnswers, ARestartedHalfDeniesNoTopicOfAFrozenOne) {
  EngineSite four{4};
  const auto seniority = [](const auto& node) { return node.second.seniority; };
  const PeerId oldest =
      std::ranges::min_element(four.peer(0).engine->core().nodes().all(), {}, seniority)->first;
  std::uint32_t first = 0;
  while (four.peer(first).id != oldest) ++first;
  const std::uint32_t second = (first + 1) % 4, third = (first + 2) % 4, fourth = (first + 3) % 4;
  for (const std::uint32_t node : {third, fourth}) four.crash(node);
  four.pass(seconds{5});
  ASSERT_TRUE(
      four.await(first, open_name_call(four.peer(first), "t", Contract{.order = Order::causal}, within)));
  for (const std::uint32_t node : {first, second}) four.lifecycle().pause(node);
  for (const std::uint32_t node : {third, fourth}) four.lifecycle().start(node);

  for (int attempt = 0; attempt < 40; ++attempt) {
    const auto found = four.await(third, find_name_call(four.peer(third), "t", milliseconds{500}));
    ASSERT_NE(found.error().code, Errc::no_such) << attempt;
    four.pass(milliseconds{250});
  }
}

TEST_F(TrueAnswers, ALeafThatHasTriedToDeclareInAMinorityGetsAnswersAfterwards) {
  const std::uint32_t leaf = site.add_device(true);
  std::optional<bool> is_declared;
  start_call<Topic>(site.peer(leaf), open_name_call(site.peer(leaf), "t", on_disk, minutes{1}),
                    [&](const Result<Topic>& topic) { is_declared = topic.has_value(); });
  // The leaf fetches the register of nodes for the vote, and gets no later changes.
  ASSERT_TRUE(site.await([&] { return site.peer(leaf).engine->core().nodes().storage_nodes() > 0; }));
  site.cut_off({site.parent_of(leaf), leaf});
  ASSERT_TRUE(site.await([&] { return is_declared.has_value(); }));
  reconnect();

  EXPECT_EQ(site.await(leaf, find_name_call(site.peer(leaf), "u", within)).error().code, Errc::no_such);
}

TEST_F(TrueAnswers, AParentThatHasNotNoticedItsCutDeniesNoNameToItsLeaf) {
  const std::uint32_t leaf = site.add_device(true);
  const std::uint32_t parent = site.parent_of(leaf), other = (parent + 1) % 3;
  site.cut_off({parent, leaf});
  ASSERT_TRUE(open(other, "t", Contract{.order = Order::causal}));

  EXPECT_NE(site.await(leaf, find_name_call(site.peer(leaf), "t", within)).error().code, Errc::no_such);
}

TEST_F(TrueAnswers, ASlowAnswerHidesNoPartitions) {
  ASSERT_TRUE(site.await(0, declare_partitions_call(site.peer(0), "clicks", 4, ordered, within)));
  const std::uint32_t device = site.add_device(true);
  pause_servers(true);

  const auto early = site.await(device, open_name_call(site.peer(device), "clicks", ordered, seconds{4}));
  pause_servers(false);
  site.pass(seconds{30});

  ASSERT_FALSE(early);
  EXPECT_EQ(early.error().code, Errc::timeout);
  EXPECT_EQ(open(device, "clicks", ordered)->partitions(), 4U);
  EXPECT_EQ(open(1, "clicks")->partitions(), 4U);
}

TEST_F(TrueAnswers, ATopicThatWasDeclaredOfflineHidesNoPartitions) {
  const std::uint32_t device = site.add_device(true);
  ASSERT_TRUE(site.await(0, declare_partitions_call(site.peer(0), "clicks", 4, ordered, within)));
  restart_cut_off(device);
  const auto blind = open(device, "clicks", Contract{.order = Order::causal});
  ASSERT_TRUE(blind);
  reconnect();

  EXPECT_EQ(open(1, "clicks")->partitions(), 4U);
  EXPECT_EQ(blind->partitions(), 4U);
}

TEST_F(TrueAnswers, OnlyAnAnswerMakesANameAbsent) {
  const std::uint32_t leaf = site.add_device(true), node = site.add_device(false);
  const auto errors = [&](std::uint32_t peer) {
    PeerCommon& api = site.peer(peer);
    return std::vector{
        site.await(peer, find_name_call(api, "t", seconds{2})).error().code,
        site.await(peer, open_keys_call(api, "map", false, seconds{2})).error().code,
        site.await(peer, queue_by_name_call(api, "jobs", std::nullopt, seconds{2})).error().code,
        site.await(peer, remove_name_call(api, "u")).error().code};
  };

  site.cut_off({leaf, node});
  for (const std::uint32_t peer : {leaf, node})
    EXPECT_THAT(errors(peer), testing::Each(testing::AnyOf(Errc::timeout, Errc::no_quorum))) << peer;
  reconnect();
  for (const std::uint32_t peer : {leaf, node})
    EXPECT_THAT(errors(peer), testing::Each(Errc::no_such)) << peer;
}

TEST_F(TrueAnswers, ANodeWhosePeersHaveFrozenNeverCallsANameAbsent) {
  site.lifecycle().pause(1);
  site.lifecycle().pause(2);

  for (int attempt = 0; attempt < 60; ++attempt) {
    const auto found = site.await(0, find_name_call(site.peer(0), "t", milliseconds{500}));
    ASSERT_NE(found.error().code, Errc::no_such) << attempt;
    site.pass(milliseconds{250});
  }
}

// The parameter says whether the newcomer is a leaf.
class BesideACutOffNode : public TrueAnswers, public testing::WithParamInterface<bool> {};

TEST_P(BesideACutOffNode, ANewcomerCallsNoNameAbsent) {
  site.lifecycle().pause(1);
  site.lifecycle().pause(2);
  site.pass(seconds{30});
  const std::uint32_t device = site.add_device(GetParam());
  site.pass(seconds{30});
  const auto error = [&] {
    return site.await(device, find_name_call(site.peer(device), "t", within)).error().code;
  };

  EXPECT_EQ(error(), Errc::no_quorum);
  site.lifecycle().resume(1);
  site.lifecycle().resume(2);
  site.pass(minutes{2});
  EXPECT_EQ(error(), Errc::no_such);
}
INSTANTIATE_TEST_SUITE_P(Kinds, BesideACutOffNode, testing::Bool());

class Requests : public TrueAnswers {
 protected:
  Requests() {
    const auto echo = [](Request request) { std::ignore = request.reply(request.event().payload()); };
    responder_ = std::move(*site.await(1, respond_call(site.peer(1), "echo", echo, {}, {})));
  }
  std::optional<Errc> error_at(std::uint32_t peer) {
    std::optional<Result<void>> end;
    const auto on_end = [&end](const Result<void>& result) { end = result; };
    EXPECT_TRUE(start_request(
        site.peer(peer), "echo", bytes("x"), {.within = within}, [](const Event&) {}, on_end));
    site.await([&] { return end.has_value(); });
    return end.value().has_value() ? std::nullopt : std::optional{end->error().code};
  }

 private:
  Subscription responder_;
};

TEST_F(Requests, ALeafFindsTheResponderAgainAfterItsCopyOfTheRecordHasExpired) {
  const std::uint32_t leaf = site.add_device(true);
  for (int attempt = 0; attempt < 30; ++attempt) {
    ASSERT_EQ(error_at(leaf), std::nullopt) << attempt;
    site.pass(seconds{20});
  }
}

TEST_F(Requests, ANodeThatIsCutOffDoesNotDenyTheResponders) {
  site.cut_off({0});
  site.pass(seconds{30});

  EXPECT_EQ(error_at(0), Errc::no_quorum);
}

TEST_F(TrueAnswers, NodesThatWaitForTheirSeedCallNoNameAbsent) {
  ASSERT_TRUE(open(0, "t", on_disk));
  pause_servers(true);
  const std::uint32_t first = site.add_device(false);
  std::vector<std::uint32_t> waiting{first};
  for (int i = 0; i < 2; ++i) {
    waiting.push_back(site.lifecycle().add_peer());
    site.lifecycle().seeds().fix(waiting.back(), {address_of(first)});
    site.lifecycle().start(waiting.back());
  }
  site.pass(seconds{20});

  for (const std::uint32_t node : waiting)
    EXPECT_EQ(site.await(node, find_name_call(site.peer(node), "t", within)).error().code, Errc::no_quorum);
  pause_servers(false);
  site.pass(minutes{2});
  for (const std::uint32_t node : waiting) {
    EXPECT_TRUE(site.await(node, find_name_call(site.peer(node), "t", within)));
    EXPECT_EQ(site.await(node, find_name_call(site.peer(node), "u", within)).error().code, Errc::no_such);
  }
}

// The first node has no seeds, and each write to its data folder takes 2 s. It crashes after so many seconds:
// before its record is stored, before its admission is, and later.
class CrashOfTheFirstNode : public testing::TestWithParam<int> {};

TEST_P(CrashOfTheFirstNode, LeavesOneOverlay) {
  EngineSite site{0};
  for (std::uint32_t node = 0; node < 3; ++node) site.disks().add(site.lifecycle().add_peer());
  site.folders().of(0).delay = seconds{2};
  site.lifecycle().seeds().fix(0, {});
  site.lifecycle().seeds().fix(1, {address_of(0)});
  site.lifecycle().seeds().fix(2, {address_of(0), address_of(1)});
  for (std::uint32_t node = 0; node < 3; ++node) site.lifecycle().start(node);
  const auto creates = [&](std::uint32_t node, const std::string& name) {
    const Contract contract{.durability = Durability::disk};
    return site.await(node, open_name_call(site.peer(node), name, contract, seconds{20})).has_value();
  };
  site.pass(seconds{GetParam()});
  site.crash(0);
  site.folders().of(0).delay = {};
  site.pass(seconds{30});
  site.cut_off({0});
  site.lifecycle().start(0);
  site.pass(seconds{30});

  EXPECT_FALSE(creates(0, "t") && creates(1, "t"));
  site.cut_off({});
  site.pass(minutes{2});
  EXPECT_TRUE(creates(2, "u"));
}
INSTANTIATE_TEST_SUITE_P(Seconds, CrashOfTheFirstNode, testing::Values(1, 3, 5, 7, 9, 11, 20));

TEST_F(TrueAnswers, ANodeFoundsNoOverlayWhenItsWaitingSeedHasCrashed) {
  const std::uint32_t seed = site.lifecycle().add_peer(), node = site.lifecycle().add_peer();
  site.lifecycle().seeds().fix(seed, {address_of(0)});
  site.lifecycle().seeds().fix(node, {address_of(seed)});
  site.cut_off({seed, node});
  for (const std::uint32_t each : {seed, node}) {
    site.disks().add(each);
    site.lifecycle().start(each);
  }
  site.pass(seconds{20});
  site.crash(seed);
  site.pass(seconds{30});

  EXPECT_FALSE(open(node, "t", on_disk));
  site.lifecycle().start(seed);
  reconnect();
  EXPECT_TRUE(open(node, "t", on_disk));
}

TEST_F(TrueAnswers, ANodeWhoseConnectionsWereResetCallsNoNameAbsent) {
  const std::uint32_t device = site.add_device(false);
  site.cut_off({2, device});
  site.lifecycle().pause(2);
  site.reset_connections();
  ASSERT_TRUE(open(0, "t", on_disk));
  site.lifecycle().resume(2);

  const auto topic = site.await(2, find_name_call(site.peer(2), "t", within));
  ASSERT_FALSE(topic);
  EXPECT_NE(topic.error().code, Errc::no_such) << topic.error().detail;
}

TEST_F(TrueAnswers, ALeafTakesNoEarlierAnswerOfAFrozenParentForAFact) {
  const std::uint32_t leaf = site.add_device(true), parent = site.parent_of(leaf);
  const auto find = [&] { return site.await(leaf, find_name_call(site.peer(leaf), "t", seconds{5})); };
  ASSERT_EQ(find().error().code, Errc::no_such);
  site.lifecycle().pause(parent);
  ASSERT_TRUE(open((parent + 1) % 3, "t", Contract{}));

  const auto topic = find();
  EXPECT_TRUE(topic || topic.error().code == Errc::timeout) << topic.error().detail;
}

TEST_F(TrueAnswers, OneFrozenNodeDoesNotHoldUpANewName) {
  site.lifecycle().pause(2);
  EXPECT_TRUE(site.await(0, open_name_call(site.peer(0), "t", std::nullopt, seconds{2})));
}

TEST_F(TrueAnswers, TheLastNodeDeniesNoTopicOfNodesThatHaveStartedBeyondAPartition) {
  for (const std::uint32_t node : {1U, 2U}) site.lifecycle().leave(node);
  site.pass(seconds{10});
  const std::uint32_t leaf = site.add_device(true);
  const auto error_at = [&](std::uint32_t peer, const std::string& name) {
    return site.await(peer, find_name_call(site.peer(peer), name, within)).error().code;
  };
  for (const std::uint32_t peer : {leaf, 0U}) EXPECT_EQ(error_at(peer, "t"), Errc::no_quorum);
  site.cut_off({0, leaf});
  for (const std::uint32_t node : {1U, 2U}) site.lifecycle().start(node);
  ASSERT_TRUE(open(1, "t", on_disk));

  for (const std::uint32_t peer : {leaf, 0U}) EXPECT_EQ(error_at(peer, "t"), Errc::no_quorum);
  reconnect();
  for (const std::uint32_t peer : {leaf, 0U}) EXPECT_EQ(error_at(peer, "u"), Errc::no_such);
}

TEST_F(TrueAnswers, TheLastNodeDeniesNoTopicOfNodesThatHaveRunAndStoppedAgain) {
  const std::uint32_t leaf = site.add_device(true);
  const std::uint32_t last = site.parent_of(leaf), first = (last + 1) % 3, second = (last + 2) % 3;
  const auto stop_others = [&] {
    for (const std::uint32_t node : {first, second}) {
      site.lifecycle().leave(node);
      site.pass(seconds{2});
    }
  };
  stop_others();
  site.pass(seconds{10});
  site.cut_off({last, leaf});
  for (const std::uint32_t node : {first, second}) site.lifecycle().start(node);
  site.pass(seconds{10});
  ASSERT_TRUE(open(first, "t", on_disk));
  stop_others();
  reconnect();

  for (const std::uint32_t peer : {last, leaf})
    EXPECT_EQ(site.await(peer, find_name_call(site.peer(peer), "t", within)).error().code, Errc::no_quorum);
}

// The proposer is cut off at some moment of its creation, and may be the only one to know the decision.
TEST_F(TrueAnswers, AVoterDeniesNoTopicThatItMayHaveDecided) {
  const std::uint32_t leaf = site.add_device(true), proposer = (site.parent_of(leaf) + 1) % 3;
  const std::uint32_t program = site.add_device(false);
  int decided = 0;
  for (int delay = 0; delay < 300; delay += 10) {
    const std::string name = "t" + std::to_string(delay);
    start_call<Topic>(site.peer(proposer), open_name_call(site.peer(proposer), name, on_disk, seconds{1}),
                      [](const auto&) {});
    site.pass(milliseconds{delay});
    site.cut_off({proposer});
    site.pass(seconds{20});
    if (site.peer(proposer).engine->core().directory().find(name)) {
      ++decided;
      for (const std::uint32_t peer : {(proposer + 1) % 3, leaf, program}) {
        const auto found = site.await(peer, find_name_call(site.peer(peer), name, within));
        EXPECT_TRUE(found || found.error().code == Errc::no_quorum) << name << " at " << peer;
      }
    }
    EXPECT_TRUE(open(leaf, name, on_disk)) << name;
    reconnect();
  }
  EXPECT_GT(decided, 0);
}

TEST_F(TrueAnswers, AWriterFinishesTheCreationOfAMapWhoseProposerIsCutOff) {
  for (int delay = 0; delay < 300; delay += 10) {
    const std::string name = "map" + std::to_string(delay);
    const Contract contract = compacted({.durability = Durability::disk, .note = "settings"});
    start_call<Topic>(site.peer(0), open_name_call(site.peer(0), name, contract, seconds{1}),
                      [](const auto&) {});
    site.pass(milliseconds{delay});
    site.cut_off({0});
    site.pass(seconds{20});

    const auto map = site.await(1, open_keys_call(site.peer(1), name, true, within));

    EXPECT_TRUE(map) << name << ": " << map.error().detail;
    reconnect();
  }
}

}  // namespace
}  // namespace boato::sim
