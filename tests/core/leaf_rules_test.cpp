// SPDX-License-Identifier: Apache-2.0
// A leaf holds only the access rules that it needs, and enforces them like any other peer.
#include "tests/core/rules_lab.hpp"

namespace boato::lab {
namespace {

// The leaf subscribes at node 0. The publisher is another leaf, so it is not in the first one's roster.
struct TwoLeaves {
  explicit TwoLeaves(const Contract& contract = {}) : reader{lab.join_leaf(0)}, publisher{lab.join_leaf(1)} {
    lab.open(0, Use::subscribe, contract);
    lab.pass(seconds{1});
    for (const std::size_t leaf : {reader, publisher}) lab.look_up_topic(leaf);
    tag = lab.open(reader, Use::subscribe);
    lab.open(publisher, Use::publish);
    lab.pass(seconds{5});
  }
  void publish(std::string_view payload) {
    lab.publish(publisher, tag, payload);
    lab.pass(seconds{1});
  }
  std::size_t parent_of(std::size_t leaf) {
    const LinkInfo* parent = lab.at(leaf).core->links().parent();
    return parent && parent->peer == lab.id(0) ? 0 : 1;
  }

  RulesLab lab{2};
  std::size_t reader, publisher;
  TopicTag tag;
};

TEST(LeafRules, AJoinCostsTheSameWith50And50000Rules) {
  const auto cost = [](std::uint64_t devices) {
    RulesLab lab{2};
    lab.grant_devices(0, devices);
    lab.pass(seconds{5});
    lab.access_bytes = 0;
    const std::size_t leaf = lab.join_leaf();
    EXPECT_NE(lab.table(1).valid_grant(lab.now(), lab.id(leaf)), nullptr);
    EXPECT_LE(lab.table(leaf).rules().size(), 3U);
    return std::pair{lab.access_bytes, lab.bytes_to[leaf]};
  };
  const auto few = cost(50), many = cost(50'000);
  // Digests are integers of varying length.
  EXPECT_LE(many.first, few.first + 32);
  EXPECT_LE(many.second, few.second + 32);
  EXPECT_LT(many.first, 3000U);
}

TEST(LeafRules, RulesOfOtherDevicesDoNotReachALeaf) {
  RulesLab lab{2};
  const std::size_t leaf = lab.join_leaf(), before = lab.table(leaf).rules().size();
  lab.grant_devices(1, 1000);
  lab.apply(1, lab.denial(RulesLab::device(1)));
  lab.pass(seconds{5});
  EXPECT_EQ(lab.table(leaf).rules().size(), before);
}

TEST(LeafRules, TheFirstEventsOfAnUnknownPublisherWaitForItsGrant) {
  for (const Reliability reliability : {Reliability::reliable, Reliability::unreliable}) {
    Contract contract;
    contract.reliability = reliability;
    TwoLeaves two{contract};
    ASSERT_FALSE(two.lab.table(two.reader).holds(two.lab.id(two.publisher)));
    for (const char* payload : {"1", "2", "3"}) two.lab.publish(two.publisher, two.tag, payload);
    two.lab.pass(milliseconds{100});

    EXPECT_THAT(ids_of(two.lab.at(two.reader)), testing::ElementsAre(1, 2, 3));
    EXPECT_TRUE(two.lab.at(two.reader).gaps.empty());
    EXPECT_EQ(two.lab.refusals(two.reader), 0U);
  }
}

// The parent's clock is slow, so it forwards what the leaf must refuse by itself.
TEST(LeafRules, ALeafRefusesAPublisherWhoseGrantHasExpired) {
  TwoLeaves two;
  RulesLab& lab = two.lab;
  lab.apply(
      0, lab.grant(lab.id(two.publisher), RulesLab::rights_on("#", RulesLab::today_us + RulesLab::day_us)));
  lab.at(two.reader).self.started_us += 2 * RulesLab::day_us;
  two.publish("late");
  EXPECT_EQ(times(lab.at(0), "late"), 1U);
  EXPECT_TRUE(lab.at(two.reader).got.empty());
  EXPECT_GT(lab.refusals(two.reader), 0U);
}

TEST(LeafRules, ChangesFollowAlsoAfterSleepAndAChangeOfParent) {
  TwoLeaves two;
  RulesLab& lab = two.lab;
  const PeerId publisher = lab.id(two.publisher);
  const auto may_publish = [&] {
    return lab.table(two.reader).allows(lab.now(), publisher, Right::publish, "t");
  };
  two.publish("first");
  ASSERT_TRUE(may_publish());
  lab.apply(1, lab.grant(publisher, RulesLab::rights_on("other")));
  lab.pass(seconds{1});
  EXPECT_FALSE(may_publish());

  lab.isolate(two.reader);
  lab.apply(1, lab.grant(publisher, RulesLab::rights_on("t")));
  lab.heal();
  EXPECT_TRUE(may_publish());

  const std::size_t former = two.parent_of(two.reader);
  lab.kill(former);
  lab.apply(1 - former, lab.denial(publisher));
  lab.pass(minutes{1});
  EXPECT_TRUE(lab.table(two.reader).denied(publisher));
}

TEST(LeafRules, ManyChangesAtOnceReachALeaf) {
  RulesLab lab{1};
  const std::size_t leaf = lab.join_leaf();
  lab.grant_devices(0, 300);
  for (std::uint64_t number = 0; number < 300; ++number)
    EXPECT_FALSE(lab.at(leaf).core->ask_for_rules(lab.now(), RulesLab::device(number)));
  lab.settle(leaf);
  lab.pass(seconds{1});
  lab.grant_devices(0, 300, RulesLab::rights_on("renewed"));
  lab.pass(seconds{1});
  EXPECT_EQ(lab.table(leaf).digest(), lab.table(0).digest());
}

TEST(LeafRules, AnUnusedGrantIsDroppedAndFetchedAgain) {
  TwoLeaves two;
  two.publish("first");
  two.lab.pass(minutes{12});
  EXPECT_FALSE(two.lab.table(two.reader).holds(two.lab.id(two.publisher)));
  EXPECT_TRUE(two.lab.table(two.reader).holds(two.lab.id(two.reader)));
  EXPECT_TRUE(two.lab.table(two.reader).holds(two.lab.id(two.parent_of(two.reader))));
  two.publish("second");
  EXPECT_EQ(times(two.lab.at(two.reader), "second"), 1U);
  EXPECT_EQ(two.lab.refusals(two.reader), 0U);
}

TEST(LeafRules, ARuleThatIsGivenToAnOfflineLeafSpreadsLater) {
  RulesLab lab{2};
  const std::size_t leaf = lab.join_leaf();
  lab.isolate(leaf);
  lab.apply(leaf, lab.grant(RulesLab::device(0), RulesLab::rights_on("d")));
  lab.pass(minutes{30});
  lab.heal();
  EXPECT_TRUE(lab.table(1).holds(RulesLab::device(0)));
}

TEST(LeafRules, ALeafKnowsTheDeniedNodesThatItHasNeverMet) {
  RulesLab lab{1};
  const std::size_t stolen = lab.add(0, 0, NodeRole::relay);
  lab.apply(0, lab.grant(lab.id(stolen), RulesLab::rights_on("#")));
  lab.pass(seconds{10});
  lab.kill(stolen);
  lab.apply(0, lab.denial(lab.id(stolen)));
  const std::size_t leaf = lab.join_leaf();
  lab.pass(minutes{15});
  EXPECT_TRUE(lab.table(leaf).denied(lab.id(stolen)));
}

TEST(LeafRules, WithAnOlderReleaseAtEitherEndALeafHoldsAllRules) {
  for (const bool is_parent_older : {false, true}) {
    RulesLab lab{0};
    lab.join(0, 0, is_parent_older ? RulesLab::release_0_4 : Lacks{});
    lab.grant_devices(0, 500);
    const TopicTag tag = lab.open(0, Use::publish);
    const std::size_t leaf = lab.join_leaf(0, is_parent_older ? Lacks{} : RulesLab::release_0_4);
    lab.look_up_topic(leaf);
    lab.open(leaf, Use::subscribe);
    lab.pass(seconds{5});
    lab.publish(0, tag, "event");
    lab.apply(0, lab.denial(RulesLab::device(0)));
    lab.pass(minutes{15});

    EXPECT_EQ(times(lab.at(leaf), "event"), 1U);
    EXPECT_EQ(lab.table(leaf).digest(), lab.table(0).digest());
  }
}

TEST(LeafRules, ALeafDropsTheRulesOfAnOlderParentAtANewOne) {
  RulesLab lab{0};
  lab.join(0, 0, RulesLab::release_0_4);
  lab.grant_devices(0, 3000);
  lab.join();
  lab.can_dial = [](std::size_t from, std::size_t to) { return from != 2 || to == 0; };
  const std::size_t leaf = lab.join_leaf(0);
  ASSERT_GT(lab.table(leaf).rules().size(), 3000U);
  lab.kill(0);
  lab.heal();
  EXPECT_LE(lab.table(leaf).rules().size(), 3U);
}

}  // namespace
}  // namespace boato::lab
