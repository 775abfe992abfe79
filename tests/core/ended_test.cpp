// SPDX-License-Identifier: Apache-2.0
// Ended publishers of disk topics, on whole cores with real stores and low limits.
#include "overlay/multicast/base/common.hpp"
#include "tests/core/disk_guests.hpp"

#include <gmock/gmock.h>

namespace boato::lab {

namespace {

using std::chrono::seconds;
constexpr std::size_t subscriber = DiskGuests::subscriber;

CoreConfig few_streams() {
  CoreConfig config;
  config.streams.ended_kept = config.streams.expired_kept = config.streams.ended_at_once = 2;
  config.streams.tombstones_kept = 4;
  config.cache.age_max = seconds{2};
  config.replication.holder.streams_max = 24;
  config.sequencer.streams_max = config.sequencer.disk_streams_max = 16;
  return config;
}

class EndedPublishers : public ::testing::TestWithParam<Order> {
 protected:
  explicit EndedPublishers(Duration retention = std::chrono::hours{24})
      : guests{few_streams(), {.order = GetParam(), .retain_for = retention}} {}

  void run(int count) {
    for (int i = 0; i < count; ++i) ASSERT_TRUE(guests.run(guests.events)) << i;
    lab.pass(seconds{10});
  }
  [[nodiscard]] std::vector<std::string> all() const {
    std::vector<std::string> payloads(guests.events);
    for (std::size_t i = 0; i < payloads.size(); ++i) payloads[i] = std::to_string(i);
    return payloads;
  }
  void expect_all_once(std::size_t peer) {
    EXPECT_TRUE(guests.until([&] { return lab.at(peer).got.size() >= guests.events; }));
    lab.pass(seconds{10});
    for (const std::string& payload : all())
      EXPECT_EQ(times(lab.at(peer), payload), 1U) << payload << " at " << peer;
    EXPECT_THAT(lab.at(peer).gaps, testing::IsEmpty());
  }
  void withhold_from(std::size_t peer) {
    lab.drop = [peer](const Lab::Packet& packet, wire::Kind kind) {
      return (packet.to == peer || packet.from == peer) && kind >= wire::Kind::cast &&
             kind <= wire::Kind::ended;
    };
  }

  DiskGuests guests;
  Lab& lab = guests.lab;
};

TEST_P(EndedPublishers, CountAgainstNoLimitAndSurviveRestartsAndLostDisks) {
  run(30);
  for (const std::size_t peer : {std::size_t{0}, subscriber}) {
    expect_all_once(peer);
    EXPECT_LE(lab.at(peer).core->topic(guests.tag)->streams, 2U);
  }
  EXPECT_EQ(guests.replay(), all());
  for (const bool loses_disk : {false, true}) {
    for (std::size_t node = 0; node < DiskGuests::nodes; ++node)
      ASSERT_TRUE(guests.restart(node, loses_disk)) << node;
    run(2);
    EXPECT_THAT(guests.replay(), testing::UnorderedElementsAreArray(all()));
    EXPECT_EQ(lab.at(1).core->topic(guests.tag)->kept_events, guests.events);
  }
  expect_all_once(subscriber);
}

TEST_P(EndedPublishers, ReachASubscriberThatWasCutOff) {
  withhold_from(subscriber);
  run(14);
  ASSERT_LE(lab.at(0).core->topic(guests.tag)->streams, 2U);
  lab.drop = nullptr;
  expect_all_once(subscriber);
}

TEST_P(EndedPublishers, AreNotRepeatedToTheSubscriberOfAnEmptyReplica) {
  run(12);
  ASSERT_TRUE(guests.restart(1, true));
  lab.pass(seconds{30});
  EXPECT_LE(lab.at(1).got.size(), 2U);
}

TEST_P(EndedPublishers, AreDoneForACursorThatStartsNow) {
  run(8);
  const PastStart now{PastKind::now};
  EXPECT_THAT(guests.replay(now, "cursor"), testing::IsEmpty());
  run(6);
  EXPECT_THAT(guests.replay(now, "cursor"), testing::UnorderedElementsAre("8", "9", "10", "11", "12", "13"));
  EXPECT_THAT(guests.replay({PastKind::events, 4}), testing::ElementsAre("10", "11", "12", "13"));
}

TEST_P(EndedPublishers, StayInMemoryForASubscriberOfAnEarlierRelease) {
  const std::size_t earlier = lab.add(Lacks{wire::flag_indexes});
  lab.pass(seconds{5});
  lab.open(earlier, Use::subscribe);
  ASSERT_TRUE(lab.gather(guests.tag));
  run(6);
  EXPECT_EQ(lab.at(0).core->topic(guests.tag)->streams, 6U);
}

TEST_P(EndedPublishers, WaitForAReplicaThatLags) {
  run(5);
  withhold_from(2);
  run(6);
  lab.drop = nullptr;
  EXPECT_TRUE(guests.until([&] { return lab.at(0).core->topic(guests.tag)->streams <= 2; }));
  EXPECT_EQ(lab.at(2).core->topic(guests.tag)->kept_events, guests.events);
}

TEST_P(EndedPublishers, CanReturnWithoutDuplicates) {
  const std::size_t sleeper = lab.add();
  lab.pass(seconds{5});
  lab.open(sleeper, Use::publish);
  ASSERT_TRUE(lab.gather(guests.tag));
  // It gets no receipt, and will send its first event again.
  lab.drop = [&](const Lab::Packet& packet, wire::Kind) { return packet.to == sleeper; };
  lab.publish(sleeper, guests.tag, std::to_string(guests.events++));
  lab.pass(std::chrono::milliseconds{100});
  std::vector<LinkId> links;
  for (const LinkInfo& link : lab.at(sleeper).core->links().all()) links.push_back(link.id);
  lab.kill(sleeper);
  lab.drop = nullptr;
  lab.pass(seconds{40});
  run(18);
  ASSERT_EQ(lab.at(0).core->kept_upto(guests.tag, {lab.at(sleeper).self.id, Incarnation{1}}), Seq{});
  const std::size_t late = lab.add();
  lab.pass(seconds{5});
  lab.open(late, Use::subscribe);
  ASSERT_TRUE(lab.gather(guests.tag));

  lab.at(sleeper).up = true;
  for (const LinkId link : links) lab.at(sleeper).core->on_link_down(lab.now(), link, CloseReason::cut);
  lab.pass(seconds{30});
  ASSERT_TRUE(guests.publish(sleeper));
  expect_all_once(0);
  expect_all_once(subscriber);
  EXPECT_THAT(lab.at(late).got, testing::ElementsAre(testing::Field(&Got::seq, 2U)));
  EXPECT_EQ(guests.replay(), all());
}

// A member that lags names a listed stream twice, and the subscriber drops its tombstone in between.
TEST_P(EndedPublishers, AreNotLostWhenAMemberNamesThemAgain) {
  run(1);
  const Self& first = lab.at(DiskGuests::guest).self;
  PeerCore& core = *lab.at(subscriber).core;
  const SingleHaveEntry entry{
      wire::stream_tag(toy_crypto(), core.directory().find(guests.tag)->id, first.id, first.incarnation),
      Seq{1},
      {}};
  const auto name_stream = [&] {
    const LinkId link = core.links().find(lab.at(0).self.id)->id;
    Effects fx;
    fx.send(link, Flow::control, wire::Have{guests.tag, entry.bytes()});
    core.on_frame(lab.now(), link, Flow::control, Frame{fx.envelope(fx.sends().front()), {}, false});
    lab.settle(subscriber);
  };
  run(10);

  // Without the batch, only the lookup in the list ends the search, and leaves a tombstone.
  lab.drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::repair; };
  name_stream();
  lab.pass(seconds{5});
  lab.drop = nullptr;
  run(6);
  name_stream();

  expect_all_once(subscriber);
  EXPECT_EQ(std::ranges::count(lab.at(subscriber).notices, TopicNotice::Kind::absent, &TopicNotice::kind), 0);
}

class ExpiredPublishers : public EndedPublishers {
 protected:
  ExpiredPublishers() : EndedPublishers{seconds{3}} {}
};

TEST_P(ExpiredPublishers, LeaveTheStoreAndAreReportedToAnAbsentSubscriber) {
  withhold_from(subscriber);
  run(30);
  EXPECT_LE(guests.stored_streams(1), 16U);
  lab.drop = nullptr;
  const Lab::Peer& peer = lab.at(subscriber);
  EXPECT_TRUE(guests.until(
      [&] { return std::ranges::count(peer.notices, TopicNotice::Kind::absent, &TopicNotice::kind) > 0; }));
}

INSTANTIATE_TEST_SUITE_P(Orders, EndedPublishers, ::testing::Values(Order::fifo, Order::total));
INSTANTIATE_TEST_SUITE_P(Orders, ExpiredPublishers, ::testing::Values(Order::fifo, Order::total));

TEST(ReplicaLag, ExcludesEventsThatEndedWithTheirPublisher) {
  DiskGuests world{{}, {}};
  Lab& lab = world.lab;
  const std::size_t publisher = lab.add();
  lab.pass(std::chrono::seconds{5});
  lab.open(publisher, Use::publish);
  ASSERT_TRUE(lab.gather(world.tag));
  ASSERT_TRUE(world.publish(publisher));
  lab.drop = [&](const Lab::Packet& packet, wire::Kind) {
    return packet.from == publisher && wire::parse_batch(packet.body.bytes());
  };
  lab.publish(publisher, world.tag, "lost");
  lab.pass(std::chrono::seconds{10});
  lab.kill(publisher);
  lab.dials_refused = true;
  ASSERT_TRUE(world.until([&] { return !lab.at(0).gaps.empty(); }));
  lab.pass(std::chrono::seconds{10});

  EXPECT_EQ(lab.at(0).core->topic(world.tag).value().kept_behind, 0U);
  EXPECT_EQ(lab.at(0).core->own_view({world.tag, {}, {}}).behind, 0U);
}

}  // namespace

}  // namespace boato::lab
