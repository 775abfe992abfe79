// SPDX-License-Identifier: Apache-2.0
#include "node/host/base/tick_pace.hpp"

#include <gtest/gtest.h>

namespace boato {
namespace {

constexpr Time tick_test_start{std::chrono::hours{1}};

TEST(TickPace, ACalmHostTicksInAnotherTurnBeforeItsTimerIsDue) {
  TickPace pace;
  pace.on_tick(tick_test_start);

  EXPECT_EQ(pace.next_deadline(), tick_test_start + TickPace::calm_interval);
  EXPECT_FALSE(pace.is_due(tick_test_start + TickPace::brisk_interval));
  EXPECT_TRUE(pace.is_due(tick_test_start + TickPace::calm_interval - TickPace::brisk_interval));
}

TEST(TickPace, AStirredHostTicksOftenAndThenCalmsDown) {
  TickPace pace;
  pace.on_tick(tick_test_start);
  pace.stir(tick_test_start);

  Time now = tick_test_start;
  int ticks = 0;
  for (; pace.next_deadline() == now + TickPace::brisk_interval; ++ticks) {
    now = pace.next_deadline();
    pace.on_tick(now);
  }

  EXPECT_EQ(ticks, TickPace::brisk_for / TickPace::brisk_interval);
  EXPECT_EQ(pace.next_deadline(), now + TickPace::calm_interval);
}

}  // namespace
}  // namespace boato
