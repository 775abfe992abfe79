// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/state_comparison.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace boato {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

PeerId replica(std::uint8_t n) {
  PeerId id;
  id.raw[0] = n;
  return id;
}

// "3@8": replica 3 has diverged at version 8.
std::vector<std::string> text(const std::vector<StateComparison::Verdict>& verdicts) {
  std::vector<std::string> out;
  for (const auto& [version, diverged] : verdicts)
    for (const PeerId& id : diverged)
      out.push_back(std::to_string(id.raw[0]) + "@" + std::to_string(version));
  return out;
}

struct StateComparisonTest : testing::Test {
  StateComparison one{8, 0};
  // One operation at each version.
  static std::string pass(StateComparison& replica, std::uint64_t from, std::uint64_t to) {
    std::string told;
    for (std::uint64_t version = from + 1; version <= to; ++version) {
      replica.applied("r");
      if (replica.due(version)) told = replica.close(version, "state");
    }
    return told;
  }
  std::vector<std::string> hear(std::uint8_t n, std::string_view told) {
    return text(one.hear(replica(n), told));
  }
};

TEST_F(StateComparisonTest, WhatTwoSayIsRight) {
  pass(one, 0, 8);
  EXPECT_THAT(hear(1, "8 aa"), IsEmpty());
  EXPECT_THAT(hear(2, "8 bb"), IsEmpty());
  EXPECT_THAT(hear(3, "8 bb"), ElementsAre("1@8"));
  EXPECT_THAT(hear(4, "8 cc"), ElementsAre("4@8"));
  EXPECT_THAT(hear(5, "8 bb"), IsEmpty());
}

TEST_F(StateComparisonTest, OfTwoThatDifferTheFirstStandsInTheEnd) {
  pass(one, 0, 40);
  EXPECT_THAT(hear(1, "8 aa"), IsEmpty());
  EXPECT_THAT(hear(2, "8 bb"), IsEmpty());
  EXPECT_THAT(hear(2, "16 cc"), IsEmpty());  // a third one may be slow
  EXPECT_THAT(hear(2, "40 cc"), ElementsAre("2@8"));
}

TEST_F(StateComparisonTest, WhoHasDivergedHasNoSayInOlderRounds) {
  pass(one, 0, 48);
  EXPECT_THAT(hear(1, "8 bad"), IsEmpty());
  EXPECT_THAT(hear(2, "8 aa"), IsEmpty());  // the third one was not there yet
  EXPECT_THAT(hear(1, "16 bad"), IsEmpty());
  EXPECT_THAT(hear(2, "16 aa"), IsEmpty());
  EXPECT_THAT(hear(3, "16 aa"), ElementsAre("1@16"));
  EXPECT_THAT(hear(2, "48 aa"), IsEmpty());
}

TEST_F(StateComparisonTest, AReplicaThatRepeatsItselfAgreesWithNobody) {
  pass(one, 0, 8);
  EXPECT_THAT(hear(1, "8 aa"), IsEmpty());
  EXPECT_THAT(hear(1, "8 aa"), IsEmpty());
  EXPECT_THAT(hear(2, "8 bb"), IsEmpty());
  EXPECT_THAT(hear(3, "8 bb"), ElementsAre("1@8"));
}

TEST_F(StateComparisonTest, WhatCannotBeIsPassedOver) {
  pass(one, 0, 8);
  const std::string too_long = "8 " + std::string(1000, 'a');
  const char* none[] = {
      "", "8", "8 ", "x aa", "-1 aa", "99999999999999999999999 aa", "16 aa", too_long.c_str()};
  for (const char* told : none)
    for (const std::uint8_t n : {std::uint8_t{1}, std::uint8_t{2}}) EXPECT_THAT(hear(n, told), IsEmpty());
  EXPECT_THAT(hear(3, "8 bb"), IsEmpty());
  EXPECT_THAT(hear(4, "16 bb"), IsEmpty());
}

TEST_F(StateComparisonTest, WhatIsLongAgoIsPassedOver) {
  pass(one, 0, 8);
  EXPECT_THAT(hear(1, "8 aa"), IsEmpty());
  pass(one, 8, 800);
  EXPECT_THAT(hear(2, "8 bb"), IsEmpty());
  EXPECT_THAT(hear(3, "8 bb"), IsEmpty());
}

TEST_F(StateComparisonTest, DigestsAloneAreNoReasonToCompare) {
  pass(one, 0, 8);
  EXPECT_FALSE(one.due(16));
  one.applied("r");
  EXPECT_TRUE(one.due(17));
}

TEST_F(StateComparisonTest, EqualResultsAndStatesHaveOneDigest) {
  StateComparison same{8, 0}, other{8, 0};
  for (int i = 0; i < 8; ++i) {
    one.applied("r");
    same.applied("r");
    other.applied(i == 3 ? "R" : "r");
  }

  ASSERT_FALSE(one.due(7));
  ASSERT_TRUE(one.due(8));
  const std::string told = one.close(8, "state"), equal = same.close(8, "state");
  EXPECT_EQ(told, equal);
  EXPECT_NE(told, other.close(8, "state"));
  EXPECT_FALSE(one.due(15));

  for (StateComparison* each : {&one, &other}) {
    EXPECT_THAT(text(each->hear(replica(1), told)), IsEmpty());
    EXPECT_THAT(text(each->hear(replica(2), equal)), IsEmpty());
  }
  EXPECT_EQ(one.astray(), std::nullopt);
  EXPECT_EQ(other.astray(), 8U);
}

TEST_F(StateComparisonTest, OnlyWhoHasAppliedAllOfARoundSpeaksOfIt) {
  StateComparison late{8, 10};  // from a snapshot
  EXPECT_EQ(pass(late, 10, 16), "");
  EXPECT_NE(pass(late, 16, 24), "");
  late.applied("r");
  ASSERT_TRUE(late.due(41));  // others of its domain had the numbers between
  EXPECT_EQ(late.close(41, "state"), "");
  EXPECT_THAT(text(late.hear(replica(1), "8 aa")), IsEmpty());  // it has not heard all that was said of it
}

}  // namespace
}  // namespace boato
