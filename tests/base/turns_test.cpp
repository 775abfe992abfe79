// SPDX-License-Identifier: Apache-2.0
#include "overlay/base/turns.hpp"

#include <gtest/gtest.h>

namespace boato {
namespace {

using std::chrono::milliseconds;

TEST(Turns, ABurstPassesAndTheRestIsSpread) {
  Turns turns{milliseconds{1}, 10};
  const Time now = Time{} + std::chrono::hours{1};
  for (int i = 0; i < 10; ++i) EXPECT_EQ(turns.take(now), now);
  for (int i = 1; i <= 100; ++i) {
    const Time turn = turns.take(now);
    EXPECT_GE(turn, now + milliseconds{i});
    EXPECT_LE(turn, now + milliseconds{i + 16});
  }
  EXPECT_EQ(turns.take(now + milliseconds{200}), now + milliseconds{200});
}

}  // namespace
}  // namespace boato
