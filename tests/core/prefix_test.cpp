// SPDX-License-Identifier: Apache-2.0
// The names and the directory records of prefix topics.
#include "overlay/base/prefix.hpp"

#include "overlay/base/text.hpp"
#include "tests/multicast/lab.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

namespace boato::lab {
namespace {

TEST(PrefixName, IsANameFollowedByTheWildcard) {
  for (const char* good : {"dev/#", "a/b/c/#", "boatos/#"}) {
    EXPECT_TRUE(is_prefix_name(good)) << good;
    EXPECT_TRUE(is_topic_name(to_wire_name(good))) << good;
    EXPECT_EQ(from_wire_name(to_wire_name(good)), good);
  }
  for (const char* bad : {"#", "/#", "dev", "dev#", "dev/+/#", "dev/#/#", "boato/#", "boato/x/#"})
    EXPECT_FALSE(is_prefix_name(bad)) << bad;
  EXPECT_TRUE(is_prefix_name(std::string(242, 'x') + "/#"));
  EXPECT_FALSE(is_prefix_name(std::string(243, 'x') + "/#"));
}

TEST(PrefixName, IsReachedByThePatternsThatMatchANameUnderIt) {
  for (const char* pattern : {"#", "a/#", "+/+", "a/b", "a/b/c", "+/b/+/t", "a/b/c/#"})
    EXPECT_TRUE(pattern_reaches(pattern, "a/b/#")) << pattern;
  for (const char* pattern : {"+", "a", "a/c/#", "b/#", "a/bb/+"})
    EXPECT_FALSE(pattern_reaches(pattern, "a/b/#")) << pattern;
}

TEST(PrefixTopic, ALookupOfANameFindsItBeforeGossipDoes) {
  Lab lab{2};
  lab.pass(std::chrono::seconds{5});
  lab.drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::topic_push; };
  const TopicTag prefix = lab.open(0, Use::publish, Contract{.order = Order::none}, "dev/#");
  lab.drop = nullptr;
  ASSERT_EQ(lab.at(1).core->directory().size(), 0U);

  while (!lab.at(1).core->look_up(lab.now(), "dev/7/temp")) {
    lab.settle(1);
    lab.pass(std::chrono::milliseconds{1});
  }

  EXPECT_EQ(lab.open(1, Use::publish, {}, "dev/7/temp"), prefix);
  EXPECT_EQ(lab.at(1).core->directory().size(), 1U);
}

TEST(PrefixTopic, TheInnermostOfTwoConcurrentOnesCarriesAName) {
  Lab lab{2};
  lab.pass(std::chrono::seconds{5});
  const TopicTag outer = lab.open(0, Use::publish, Contract{}, "dev/#");
  const TopicTag inner = lab.open(1, Use::publish, Contract{}, "dev/eu/#");
  lab.pass(std::chrono::seconds{1});
  for (std::size_t peer = 0; peer < lab.size(); ++peer) {
    EXPECT_EQ(lab.open(peer, Use::publish, {}, "dev/eu/1"), inner);
    EXPECT_EQ(lab.open(peer, Use::publish, {}, "dev/us/1"), outer);
  }
}

}  // namespace
}  // namespace boato::lab
