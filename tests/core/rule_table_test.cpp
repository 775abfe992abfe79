// SPDX-License-Identifier: Apache-2.0
// Large tables of access rules, and the erasure of expired grants.
#include "tests/core/rules_lab.hpp"

namespace boato::lab {
namespace {

constexpr std::uint64_t lab_day = RulesLab::day_us, lab_today = RulesLab::today_us;

Rights rights_until_day(std::uint64_t day) { return RulesLab::rights_on("d", lab_today + day * lab_day); }

// All clocks show that day, and the authority signs a rule on it.
void move_to_day(RulesLab& lab, std::uint64_t day) {
  for (std::size_t i = 0; i < lab.size(); ++i)
    if (lab.at(i).self.started_us >= lab_today) lab.at(i).self.started_us = lab_today + day * lab_day;
  lab.apply(0, lab.grant(lab.id(0), RulesLab::rights_on("#"), lab_today + day * lab_day));
  lab.pass(minutes{3});
}

std::size_t access_bytes_of_a_new_link(RulesLab& lab, std::size_t peer) {
  lab.isolate(peer);
  lab.access_bytes = 0;
  lab.heal();
  EXPECT_GT(lab.at(peer).core->links().size(), 0U);
  return lab.access_bytes;
}

TEST(RuleTable, NodesThatDifferByOneRuleExchangeLittle) {
  RulesLab lab{2};
  lab.grant_devices(0, 50'000);
  lab.pass(seconds{5});
  ASSERT_EQ(lab.table(1).rules().size(), 50'002U);

  lab.isolate(1);
  lab.apply(0, lab.denial(RulesLab::device(7)));
  lab.apply(1, lab.denial(RulesLab::device(8)));
  lab.access_bytes = 0;
  lab.heal();

  EXPECT_TRUE(lab.table(1).denied(RulesLab::device(7)));
  EXPECT_TRUE(lab.table(0).denied(RulesLab::device(8)));
  EXPECT_LT(lab.access_bytes, 20'000U);
}

TEST(RuleTable, ARenewalOfAllGrantsReachesEveryNode) {
  RulesLab lab{4};
  lab.join(0, 0, RulesLab::release_0_4);
  for (const std::uint64_t day : {10U, 20U}) {
    lab.grant_devices(0, 6000, rights_until_day(day));
    lab.pass(seconds{10});
    for (std::size_t i = 1; i < lab.size(); ++i) EXPECT_EQ(lab.table(i).digest(), lab.table(0).digest()) << i;
  }
}

TEST(RuleTable, AFullTableStillTakesRenewalsAndDenials) {
  CoreConfig config;
  config.access.rules_max = 10;
  RulesLab lab{1, config};
  lab.grant_devices(0, 10);
  EXPECT_EQ(lab.apply(0, lab.grant(RulesLab::device(10), rights_until_day(5))), AccessTable::Merge::full);
  EXPECT_EQ(lab.apply(0, lab.grant(RulesLab::device(9), rights_until_day(5))), AccessTable::Merge::changed);
  EXPECT_EQ(lab.apply(0, lab.denial(RulesLab::device(11))), AccessTable::Merge::changed);
}

TEST(RuleTable, AnExpiredGrantIsErasedAfterAMonthButNoDenial) {
  RulesLab lab{3};
  lab.grant_devices(0, 2, rights_until_day(10));
  lab.apply(0, lab.denial(RulesLab::device(1)));
  move_to_day(lab, 39);
  EXPECT_NE(lab.table(2).grant_of(RulesLab::device(0)), nullptr);
  move_to_day(lab, 41);
  for (std::size_t i = 0; i < lab.size(); ++i) {
    EXPECT_FALSE(lab.table(i).holds(RulesLab::device(0)));
    EXPECT_EQ(lab.table(i).grant_of(RulesLab::device(1)), nullptr);
    EXPECT_TRUE(lab.table(i).denied(RulesLab::device(1)));
  }
}

TEST(RuleTable, AShortGrantStaysAsLongAsTheLongerOneThatItReplaced) {
  for (const bool is_late : {false, true}) {
    RulesLab lab{2};
    const PeerId device = RulesLab::device(0);
    const auto longer = lab.grant(device, rights_until_day(300)),
               shorter = lab.grant(device, rights_until_day(1));
    lab.apply(0, is_late ? shorter : longer);
    lab.apply(0, is_late ? longer : shorter);
    const std::size_t newcomer = lab.join();
    move_to_day(lab, 100);

    EXPECT_EQ(lab.apply(newcomer, longer), AccessTable::Merge::outdated);
    EXPECT_EQ(lab.table(newcomer).valid_grant(lab.now(), device), nullptr);
    move_to_day(lab, 331);
    EXPECT_FALSE(lab.table(newcomer).holds(device));
    EXPECT_TRUE(lab.table(newcomer).superseded().empty());
  }
}

TEST(RuleTable, GrantsOfAnOlderReleaseAndTheirSuccessorsStay) {
  RulesLab lab{1};
  for (const std::uint64_t number : {0U, 1U})
    lab.apply(0, lab.grant(RulesLab::device(number), rights_until_day(1), 0, false));
  lab.apply(0, lab.grant(RulesLab::device(1), rights_until_day(2)));
  move_to_day(lab, 100);
  EXPECT_TRUE(lab.table(0).holds(RulesLab::device(0)));
  EXPECT_TRUE(lab.table(0).holds(RulesLab::device(1)));
}

TEST(RuleTable, TheGrantOfAQueuesCreatorStays) {
  RulesLab lab{2};
  const std::size_t creator = lab.join(0, 0, {}, RulesLab::rights_on("#", lab_today + lab_day));
  lab.open(creator, Use::publish, Contract{}, "boato/queue/q");
  lab.open(0, Use::subscribe, {}, "boato/queue/q");
  lab.pass(seconds{5});
  lab.kill(creator);
  move_to_day(lab, 100);
  const std::size_t newcomer = lab.join();
  move_to_day(lab, 101);
  EXPECT_NE(lab.table(0).grant_of(lab.id(creator)), nullptr);
  EXPECT_NE(lab.table(newcomer).grant_of(lab.id(creator)), nullptr);
}

TEST(RuleTable, OneWrongClockErasesNothing) {
  RulesLab lab{2};
  lab.grant_devices(0, 1, rights_until_day(10));
  lab.at(1).self.started_us += 500 * lab_day;
  lab.pass(minutes{3});
  EXPECT_TRUE(lab.table(1).holds(RulesLab::device(0)));

  lab.at(1).self.started_us = lab_today;
  lab.apply(0, lab.grant(RulesLab::device(1), rights_until_day(600), lab_today + 500 * lab_day));
  lab.pass(minutes{3});
  EXPECT_TRUE(lab.table(1).holds(RulesLab::device(0)));
}

TEST(RuleTable, APeerWithAWrongClockGetsBackWhatItHasErased) {
  RulesLab lab{2};
  lab.grant_devices(0, 1, rights_until_day(10));
  lab.apply(0, lab.grant(RulesLab::device(1), rights_until_day(600), lab_today + 500 * lab_day));
  lab.at(1).self.started_us += 500 * lab_day;
  lab.pass(minutes{3});
  ASSERT_FALSE(lab.table(1).holds(RulesLab::device(0)));
  EXPECT_TRUE(lab.table(0).holds(RulesLab::device(0)));

  lab.at(1).self.started_us = lab_today;
  lab.pass(minutes{3});
  EXPECT_TRUE(lab.table(1).holds(RulesLab::device(0)));
}

// With a clock that stands in 1970, a peer erases nothing, like one of release 0.4.0.
TEST(RuleTable, APeerThatErasesNothingCausesNoLastingTraffic) {
  for (const Lacks lacks : {Lacks{}, RulesLab::release_0_4}) {
    RulesLab lab{1};
    const std::size_t keeper = lab.join(0, 0, lacks);
    lab.at(keeper).self.started_us = 0;
    lab.grant_devices(0, 500, rights_until_day(10));
    move_to_day(lab, 100);
    const std::size_t newcomer = lab.join(0, keeper);
    move_to_day(lab, 101);
    ASSERT_EQ(lab.table(keeper).rules().size(), 503U);
    ASSERT_EQ(lab.table(newcomer).rules().size(), 3U);

    EXPECT_LT(access_bytes_of_a_new_link(lab, keeper), 5000U);
    EXPECT_EQ(lab.table(0).rules().size(), 3U);
  }
}

TEST(RuleTable, ALeafDoesNotBringItsErasedGrantBack) {
  RulesLab lab{1};
  const std::size_t leaf = lab.join(wire::leaf_flags, 0, {}, rights_until_day(10));
  move_to_day(lab, 100);
  lab.isolate(leaf);
  lab.can_dial = {};
  for (int seconds_passed = 0; seconds_passed < 60; ++seconds_passed) {
    lab.pass(seconds{1});
    ASSERT_FALSE(lab.table(0).holds(lab.id(leaf)));
  }
  EXPECT_NE(lab.at(leaf).core->links().parent(), nullptr);
  EXPECT_TRUE(lab.table(leaf).holds(lab.id(leaf)));
}

TEST(RuleTable, PartialReadersAreNoticedAsGrantsChange) {
  RulesLab lab{1};
  lab.open(0, Use::publish, Contract{}, "p/#");
  lab.grant_devices(0, 100);
  const PeerCore& core = *lab.at(0).core;
  EXPECT_FALSE(core.has_partial_readers("p/#"));
  lab.apply(0, lab.grant(RulesLab::device(5), RulesLab::rights_on("p/5")));
  EXPECT_TRUE(core.has_partial_readers("p/#"));
  lab.apply(0, lab.grant(RulesLab::device(5), RulesLab::rights_on("p/#")));
  EXPECT_FALSE(core.has_partial_readers("p/#"));
}

}  // namespace
}  // namespace boato::lab
