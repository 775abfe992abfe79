// SPDX-License-Identifier: Apache-2.0
// Retirement of finished streams and the stream limits, on whole cores in virtual time.
#include "tests/core/guest_runs.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

namespace boato::lab {
namespace {

constexpr std::chrono::seconds short_retention{10}, long_enough{120};

CoreConfig small_limits(std::size_t streams_max = 64) {
  CoreConfig config;
  config.streams.streams_max = streams_max;
  config.streams.expired_kept = 2;
  config.streams.tombstones_kept = 8;
  config.cache.age_max = std::chrono::seconds{10};
  return config;
}

Contract short_lived(Order order = Order::fifo) { return {.order = order, .retain_for = short_retention}; }

void expect_each_run_once(GuestRuns& guests, std::size_t node) {
  const Lab::Peer& peer = guests.lab.at(node);
  EXPECT_EQ(peer.got.size(), guests.runs) << "node " << node;
  for (std::uint64_t run = 0; run < guests.runs; ++run)
    EXPECT_EQ(times(peer, std::to_string(run)), 1U) << "node " << node << ", run " << run;
  EXPECT_THAT(peer.gaps, testing::IsEmpty()) << "node " << node;
}

void expect_each_run_once(GuestRuns& guests) {
  for (std::size_t node = 0; node < GuestRuns::nodes; ++node) expect_each_run_once(guests, node);
}

std::size_t streams_at(GuestRuns& guests, std::size_t node) {
  return guests.lab.at(node).core->topic(guests.tag)->streams;
}

void withhold_events(Lab& lab, std::size_t node) {
  lab.drop = [node](const Lab::Packet& packet, wire::Kind kind) {
    return (packet.to == node || packet.from == node) &&
           ((kind >= wire::Kind::cast && kind <= wire::Kind::vouched) || kind == wire::Kind::retired);
  };
}

std::string no_room_text(const Lab::Peer& peer) {
  const auto notice = std::ranges::find(peer.notices, TopicNotice::Kind::no_room, &TopicNotice::kind);
  return notice == peer.notices.end() ? "" : notice->text;
}

class Retirement : public ::testing::TestWithParam<Order> {};

TEST_P(Retirement, StreamsOfGuestsWithNewKeysLevelOff) {
  CoreConfig config = small_limits(1000);
  config.sequencer.streams_max = 40;
  GuestRuns guests{config, short_lived(GetParam())};

  for (std::uint32_t key = 0; key < 120; ++key) {
    ASSERT_TRUE(guests.run(key)) << key;
    guests.lab.pass(std::chrono::seconds{3});
  }
  guests.lab.pass(long_enough);

  expect_each_run_once(guests);
  for (std::size_t node = 0; node < GuestRuns::nodes; ++node) EXPECT_LE(streams_at(guests, node), 2U);
}

TEST_P(Retirement, AFullStreamSetRetiresItsOldestFinishedStream) {
  GuestRuns guests{small_limits(4), Contract{.order = GetParam()}};

  for (std::uint32_t key = 0; key < 24; ++key) ASSERT_TRUE(guests.run(key % 2 == 0 ? 0 : key)) << key;
  guests.lab.pass(long_enough);

  expect_each_run_once(guests);
}

TEST_P(Retirement, ASubscriberThatLagsGetsEveryRunOfOneIdentity) {
  GuestRuns guests{CoreConfig{}, Contract{.order = GetParam()}};

  withhold_events(guests.lab, 2);
  for (int run = 0; run < 20; ++run) ASSERT_TRUE(guests.run(0)) << run;
  guests.lab.drop = nullptr;
  guests.lab.pass(long_enough);

  expect_each_run_once(guests);
}

TEST_P(Retirement, APublisherContinuesItsRetiredStream) {
  GuestRuns guests{small_limits(), short_lived(GetParam())};
  Lab& lab = guests.lab;
  const std::size_t idle = lab.add();
  lab.pass(std::chrono::seconds{5});
  lab.open(idle, Use::publish);
  ASSERT_TRUE(lab.gather(guests.tag));
  lab.publish(idle, guests.tag, std::to_string(guests.runs++));
  lab.pass(std::chrono::seconds{1});
  std::vector<LinkId> links;
  for (const LinkInfo& link : lab.at(idle).core->links().all()) links.push_back(link.id);
  lab.kill(idle);
  lab.pass(long_enough);
  for (std::uint32_t key = 0; key < 4; ++key) ASSERT_TRUE(guests.run(key));
  lab.pass(long_enough);
  ASSERT_EQ(streams_at(guests, 0), 2U);

  lab.at(idle).up = true;
  for (const LinkId link : links) lab.at(idle).core->on_link_down(lab.now(), link, CloseReason::cut);
  lab.pass(std::chrono::seconds{30});
  lab.publish(idle, guests.tag, std::to_string(guests.runs++));
  lab.pass(std::chrono::seconds{5});

  expect_each_run_once(guests);
}

TEST_P(Retirement, ALateSubscriberGetsNoRetiredEventAndNoGap) {
  GuestRuns guests{small_limits(), short_lived(GetParam())};
  Lab& lab = guests.lab;
  for (std::uint32_t key = 0; key < 6; ++key) ASSERT_TRUE(guests.run(key));
  lab.pass(long_enough);

  const std::size_t late = lab.add();
  lab.pass(std::chrono::seconds{5});
  lab.open(late, Use::subscribe);
  ASSERT_TRUE(lab.gather(guests.tag));
  ASSERT_TRUE(guests.run(100));
  lab.pass(5 * long_enough);

  EXPECT_THAT(lab.at(late).got, testing::ElementsAre(testing::Field(&Got::payload, "6")));
  EXPECT_THAT(lab.at(late).gaps, testing::IsEmpty());
  EXPECT_LE(streams_at(guests, late), 2U);
  expect_each_run_once(guests);
}

INSTANTIATE_TEST_SUITE_P(Orders, Retirement, ::testing::Values(Order::fifo, Order::causal, Order::total));

TEST(StreamLimits, ASubscriberThatMissedRetiredStreamsGetsAGap) {
  GuestRuns guests{small_limits(), short_lived()};

  withhold_events(guests.lab, 2);
  for (std::uint32_t key = 0; key < 6; ++key) ASSERT_TRUE(guests.run(key));
  guests.lab.pass(long_enough);
  ASSERT_EQ(streams_at(guests, 0), 2U);
  guests.lab.drop = nullptr;
  guests.lab.pass(5 * long_enough);

  EXPECT_GT(std::ranges::count(guests.lab.at(2).notices, TopicNotice::Kind::absent, &TopicNotice::kind), 0);
}

TEST(StreamLimits, ALateCopyOfARetiredStreamIsNotDeliveredAgain) {
  GuestRuns guests{small_limits(), short_lived()};
  Lab& lab = guests.lab;
  std::vector<EventRef> batches;
  lab.drop = [&](const Lab::Packet& packet, wire::Kind kind) {
    if (kind == wire::Kind::cast && packet.from == GuestRuns::guest) batches.push_back(packet.body);
    return false;
  };
  for (std::uint32_t key = 0; key < 20; ++key) ASSERT_TRUE(guests.run(key));
  lab.drop = nullptr;
  lab.pass(long_enough);

  std::array<std::byte, 64> room{};
  const auto size = wire::encode(wire::Repair{guests.tag, true}, room);
  const LinkId link = lab.at(0).core->links().find(lab.at(1).self.id)->id;
  for (const EventRef& batch : batches) {
    lab.at(0).core->on_frame(lab.now(), link, Flow::repair, Frame{Bytes{room}.first(*size), batch, false});
    lab.settle(0);
  }

  expect_each_run_once(guests, 0);
  const PeerId first = wire::parse_batch(batches.front().bytes())->publisher;
  EXPECT_EQ((lab.at(0).drops[{DropReason::stale, first}]), 1U);  // its tombstone is gone
}

TEST(StreamLimits, AMemberOfTheFirstReleaseHearsOfFourStreamsOfAPublisher) {
  GuestRuns guests{CoreConfig{}, Contract{}};
  Lab& lab = guests.lab;
  const std::size_t legacy = lab.add();
  lab.kill(legacy);
  lab.start_guest(legacy, 1000, first_release);
  lab.pass(std::chrono::seconds{5});
  lab.open(legacy, Use::subscribe);
  ASSERT_TRUE(lab.gather(guests.tag));

  for (int run = 0; run < 10; ++run) ASSERT_TRUE(guests.run(0));
  lab.pass(std::chrono::seconds{5});

  expect_each_run_once(guests);
  EXPECT_EQ(streams_at(guests, 0), 4U);
}

TEST(StreamLimits, AMemberWithoutRoomGivesNoReceiptAndNamesTheLimit) {
  GuestRuns guests{small_limits(1), Contract{}};
  guests.lab.open(0, Use::publish);
  guests.lab.publish(0, guests.tag, "fills the set");
  guests.lab.pass(std::chrono::seconds{1});

  EXPECT_FALSE(guests.run(1));

  EXPECT_THAT(no_room_text(guests.lab.at(GuestRuns::guest)), testing::HasSubstr("limits.streams_max"));
}

TEST(StreamLimits, VotersWithoutRoomGiveNoReceiptUntilEventsExpire) {
  CoreConfig config = small_limits();
  config.sequencer.streams_max = 8;
  GuestRuns guests{config, Contract{.order = Order::total, .retain_for = std::chrono::minutes{1}}};
  for (std::uint32_t key = 0; key < 8; ++key) ASSERT_TRUE(guests.run(key));

  EXPECT_FALSE(guests.run(8));
  EXPECT_THAT(no_room_text(guests.lab.at(GuestRuns::guest)), testing::HasSubstr("ordered or uniform topic"));

  guests.lab.pass(long_enough);
  EXPECT_TRUE(guests.run(9));
  guests.lab.pass(std::chrono::seconds{1});
  EXPECT_EQ(times(guests.lab.at(0), "9"), 1U);
}

}  // namespace
}  // namespace boato::lab
