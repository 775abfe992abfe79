// SPDX-License-Identifier: Apache-2.0
// What publishers are told, on whole cores in virtual time.
#include "tests/core/lifecycle_lab.hpp"

#include <gtest/gtest.h>

namespace boato::lab {
namespace {

TEST(Receipts, ARestartedPeerWaitsForItsGuestsBeforeItSaysThatNobodySubscribes) {
  CoreConfig config;
  config.expect_guests_for = seconds{3};
  Lab lab{1, config};
  lab.at(0).core->remember(lab.now(), {}, {});
  const TopicTag tag = lab.open(0, Use::publish);

  lab.publish(0, tag, "early");
  lab.pass(seconds{2});
  EXPECT_FALSE(has_receipt(lab.at(0), 1));

  lab.pass(seconds{3});
  EXPECT_TRUE(has_receipt(lab.at(0), 1));
}

TEST(Receipts, ASubscriberThatIsDeclaredDeadDoesNotHoldUpReceipts) {
  Lab lab{overlay_size};
  const TopicTag tag = use_implicit_topic(lab);
  lab.kill(1);
  lab.pass(minutes{1});
  ASSERT_EQ(lab.at(2).core->topic(tag)->receivers, 0U);

  lab.publish(2, tag, "second");
  lab.pass(seconds{1});

  EXPECT_TRUE(has_receipt(lab.at(2), 2));
  EXPECT_EQ(lab.at(2).core->untaken_events(tag), 0U);
}

TEST(Receipts, ASubscriberThatLeavesDoesNotHoldUpReceipts) {
  Lab lab{overlay_size};
  const TopicTag tag = use_implicit_topic(lab);
  lab.at(1).core->close_topic(lab.now(), tag, Use::subscribe);
  lab.settle(1);
  lab.pass(seconds{1});

  lab.publish(2, tag, "second");

  EXPECT_TRUE(has_receipt(lab.at(2), 2));
}

TEST(Receipts, APublisherThatLostItsOverlayGetsNoReceipt) {
  Lab lab{2};
  lab.pass(seconds{5});
  const TopicTag tag = lab.open(1, Use::publish);
  lab.kill(0);
  lab.pass(seconds{1});

  lab.publish(1, tag, "alone");
  lab.pass(seconds{30});

  EXPECT_FALSE(has_receipt(lab.at(1), 1));
}

TEST(Receipts, ATopicWithTooFewReplicasTakesNoEvents) {
  Lab lab{1};
  const TopicTag tag = lab.open(0, Use::publish, Contract{.order = Order::total, .min_replicas = 3});
  lab.pass(seconds{1});
  EXPECT_FALSE(lab.at(0).core->has_room(tag));

  lab.add();
  lab.add();
  lab.pass(minutes{2});

  EXPECT_TRUE(was_told(lab.at(0), TopicNotice::Kind::reconfigured));
  EXPECT_TRUE(lab.at(0).core->has_room(tag));
}

// Start positions that arrive after the announcement would skip it. A guest stays until it has its numbers.
TEST(Receipts, APublisherWithLateStartPositionsLearnsTheNumberOfItsFirstEvent) {
  Lab lab{overlay_size};
  lab.pass(seconds{5});
  const TopicTag tag = lab.open(0, Use::subscribe, Contract{.order = Order::total});
  const std::size_t guest = lab.add(wire::flag_guest);
  const PeerCore& core = *lab.at(guest).core;
  lab.pass(seconds{5});
  const Time deaf_until = lab.now() + seconds{5};
  lab.drop = [&](const Lab::Packet& packet, wire::Kind kind) {
    return packet.to == guest && lab.now() < deaf_until &&
           (kind == wire::Kind::start_tell || wire::parse_batch(packet.body.bytes()));
  };

  lab.open(guest, Use::publish);
  for (int i = 0; i < 100 && !core.has_room(tag); ++i) lab.pass(milliseconds{100});
  ASSERT_TRUE(core.has_room(tag));
  lab.publish(guest, tag, "first");
  lab.pass(minutes{1});

  EXPECT_EQ(times(lab.at(0), "first"), 1U);
  EXPECT_FALSE(core.should_stay(lab.now()));
}

// The parameter says whether the former subscriber stays in the topic as a publisher.
class FormerSubscriber : public ::testing::TestWithParam<bool> {};

TEST_P(FormerSubscriber, IsNotCountedAsAHolder) {
  Lab lab{overlay_size};
  const TopicTag tag = use_implicit_topic(lab);
  if (GetParam())
    lab.open(1, Use::publish);
  else  // its goodbye is lost
    lab.drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::roster_spread; };
  lab.at(1).core->close_topic(lab.now(), tag, Use::subscribe);
  lab.settle(1);

  lab.publish(2, tag, "second");  // before the roster has changed here
  lab.pass(seconds{1});

  const TakenNotice& receipt = lab.at(2).taken.back();
  EXPECT_EQ(receipt.last, Seq{2});
  EXPECT_EQ(receipt.holders, 0U);
}

INSTANTIATE_TEST_SUITE_P(Receipts, FormerSubscriber, ::testing::Bool());

}  // namespace
}  // namespace boato::lab
