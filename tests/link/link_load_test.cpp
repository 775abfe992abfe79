// SPDX-License-Identifier: Apache-2.0
#include "overlay/link/link_load.hpp"

#include <gtest/gtest.h>

namespace boato {
namespace {

using namespace std::chrono_literals;

// Returns the time after the last addition.
Time add_steadily(RateMeter& meter, Time now, Duration every, Duration length, std::uint64_t amount) {
  for (const Time end = now + length; now < end; now += every) meter.add(now, amount);
  return now;
}

TEST(RateMeter, FollowsAFlowThatChangesAndStops) {
  RateMeter meter;
  Time now = add_steadily(meter, Time{1s}, 10ms, 3s, 10);
  EXPECT_NEAR(meter.per_second(now), 1000, 20);
  now = add_steadily(meter, now, 10ms, 11s, 50);
  EXPECT_NEAR(meter.per_second(now), 5000, 100);
  EXPECT_EQ(meter.per_second(now + 11s), 0);
  now = add_steadily(meter, now + 1h, 10ms, 2s, 20);
  EXPECT_NEAR(meter.per_second(now), 2000, 40);
}

TEST(RateMeter, MeasuresRareAdditionsWithinAFactorOfTwo) {
  RateMeter meter;
  const Time last = add_steadily(meter, Time{1s}, 60s, 10min, 600) - 60s;
  for (const Duration age : {1s, 7s, 59s}) {
    EXPECT_GE(meter.per_second(last + age), 10);
    EXPECT_LE(meter.per_second(last + age), 20);
  }
}

TEST(LinkLoad, FindsALateHeavyTopicAmongManyLightOnes) {
  LinkLoad load;
  Time now{1s};
  for (std::uint64_t frame = 0; frame < 20'000; ++frame) {
    load.set_time(now += 1ms);
    load.on_frame(TopicTag{100 + frame % 500}, 100);
    if (frame > 10'000 && frame % 10 == 0) load.on_frame(TopicTag{7}, 400);
  }
  EXPECT_EQ(load.busiest_topics(now).front().first, TopicTag{7});
  EXPECT_NEAR(load.busiest_topics(now).front().second, 40'000, 2000);
}

}  // namespace
}  // namespace boato
