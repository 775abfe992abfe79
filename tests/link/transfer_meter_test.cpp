// SPDX-License-Identifier: Apache-2.0
#include "overlay/link/transfer_meter.hpp"

#include "overlay/wire/codec.hpp"
#include "overlay/wire/event_messages.hpp"

#include <gtest/gtest.h>

namespace boato {
namespace {

class Transfers : public testing::Test {
 protected:
  // Each sample is 100 ms later, and `bytes` have moved in both directions.
  const LinkTransfer& pass(int samples, std::size_t bytes, std::size_t outstanding = 1 << 20) {
    for (; samples > 0; --samples) {
      moved_ += bytes;
      now_ += std::chrono::milliseconds{100};
      reports_ += meter_.on_sample(now_, {moved_, outstanding, moved_, outstanding > 0}) ? 1 : 0;
    }
    return meter_.transfer();
  }

  TransferMeter meter_;
  Time now_ = Time{} + std::chrono::hours{1};
  std::uint64_t moved_ = 0;
  int reports_ = 0;
};

TEST_F(Transfers, ATrickleNeedsNoFrequentSamplesAndIsNotDelayed) {
  for (int i = 0; i < 5; ++i) {
    now_ += std::chrono::seconds{1};
    pass(1, 300, 300);
    EXPECT_FALSE(meter_.transfer().is_delayed);
  }
  pass(20, 0, 0);
  EXPECT_FALSE(meter_.needs_samples(moved_ + 300));
  EXPECT_TRUE(meter_.needs_samples(moved_ + 5000));
  pass(2, 0, 300);
  EXPECT_TRUE(meter_.needs_samples(moved_ + 300));
}

TEST_F(Transfers, ASlowOneNamesItsTopicsUntilItEnds) {
  meter_.on_sent(TopicTag{1});
  meter_.on_sent(TopicTag{2});
  pass(1000, 800);
  std::array<std::byte, 32> frame{};
  ASSERT_TRUE(wire::encode(wire::Repair{TopicTag{3}}, frame));
  meter_.on_received(now_, Flow::repair, frame);
  const LinkTransfer slow = pass(1, 800);
  EXPECT_TRUE(slow.sent.has(TopicTag{1}) && slow.sent.has(TopicTag{2}));
  EXPECT_FALSE(slow.sent.has(TopicTag{3}));
  EXPECT_TRUE(slow.is_delayed);
  EXPECT_TRUE(slow.brings(TopicTag{3}));
  EXPECT_FALSE(slow.brings(TopicTag{2}));
  EXPECT_EQ(pass(20, 0, 0), LinkTransfer{});
}

TEST_F(Transfers, AFastLinkReportsNothing) {
  meter_.on_sent(TopicTag{1});
  pass(100, 1 << 20);
  EXPECT_EQ(reports_, 0);
}

TEST_F(Transfers, OneLargeAcknowledgementEndsNone) {
  meter_.on_sent(TopicTag{1});
  pass(10, 10'000);
  EXPECT_TRUE(pass(1, 200'000).sent.has(TopicTag{1}));
  EXPECT_TRUE(pass(1, 200'000).sent.empty());
}

TEST_F(Transfers, ALinkWithoutProgressIsNotCongested) {
  meter_.on_sent(TopicTag{1});
  EXPECT_FALSE(pass(50, 0).is_delayed);
  EXPECT_EQ(pass(300, 0), LinkTransfer{});
}

}  // namespace
}  // namespace boato
