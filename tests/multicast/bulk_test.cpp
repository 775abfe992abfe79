// SPDX-License-Identifier: Apache-2.0
// Events so large that their bytes make the time of a hop.
#include "overlay/multicast/base/bulk.hpp"

#include "tests/multicast/lab.hpp"

namespace boato::lab {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::size_t mebibyte = 1 << 20;

TEST(Bulk, OrdinaryBatchesAddNothingToAnyTimer) {
  EXPECT_EQ(time_to_hand_on({}, wire::batch_bytes_soft), Duration{0});
}

TEST(Bulk, EachLevelOfTheTreeHasItsTime) {
  const MulticastConfig config;
  Bulk bulk{config};

  bulk.on_batch(Time{}, mebibyte);
  bulk.on_batch(Time{}, mebibyte / 2);

  EXPECT_EQ(bulk.time_to_spread(Time{}, 4), seconds{1});
  EXPECT_EQ(bulk.time_to_spread(Time{}, 64), seconds{3});
  EXPECT_EQ(bulk.time_to_spread(Time{} + config.bulky_wait_max, 64), Duration{0});
}

TEST(Bulk, NoClaimMakesAnybodyWaitBeyondTheLimit) {
  const MulticastConfig config;
  Bulk bulk{config};

  bulk.on_batch(Time{}, ~std::uint64_t{0});

  EXPECT_EQ(bulk.time_to_spread(Time{}, 65'536), config.bulky_wait_max);
}

TEST(Bulk, ThePublisherOfASmallTopicSendsFourCopies) {
  Lab lab{12};
  const TopicTag tag = lab.all_subscribe(0);
  std::size_t copies = 0;
  lab.change = [&](Lab::Packet& p, wire::Kind kind) { copies += kind == wire::Kind::cast && p.from == 0; };
  const std::string payload(200'000, 'x');

  lab.publish(0, tag, payload);
  lab.pass(seconds{1});

  EXPECT_EQ(copies, 4U);
  for (std::size_t i = 0; i < lab.size(); ++i) EXPECT_EQ(times(lab.at(i), payload), 1U) << i;
}

TEST(Bulk, WhatIsLateIsWaitedForAndThenPulled) {
  Lab lab{3};
  const TopicTag tag = lab.all_subscribe(0);
  lab.drop = [](const Lab::Packet& p, wire::Kind kind) { return kind == wire::Kind::cast && p.to == 2; };

  lab.publish(0, tag, std::string(1'000'000, 'x'));
  lab.pass(milliseconds{800});
  const std::uint64_t pulls_at_first = lab.sent[wire::Kind::pull];
  lab.pass(seconds{3});

  EXPECT_EQ(pulls_at_first, 0U);
  EXPECT_EQ(lab.at(2).got.size(), 1U);
}

}  // namespace
}  // namespace boato::lab
