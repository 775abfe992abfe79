// SPDX-License-Identifier: Apache-2.0
// Members that have missed more than caches hold.
#include "overlay/multicast/base/common.hpp"
#include "tests/multicast/lab.hpp"

namespace boato::lab {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::Pair;

CoreConfig caches_of(std::size_t batches) {
  CoreConfig config;
  config.cache.batches_max = batches;
  return config;
}

// Peer 0 publishes, and peer 3 is sent the events with these numbers alone.
void publish_past(Lab& lab, TopicTag tag, int events, const std::set<int>& that_come) {
  for (int number = 1; number <= events; ++number) {
    lab.drop = [comes = that_come.contains(number)](const Lab::Packet& packet, wire::Kind kind) {
      return packet.to == 3 && (kind == wire::Kind::repair || (kind == wire::Kind::cast && !comes));
    };
    lab.publish(0, tag, "x");
    lab.pass(milliseconds{5});
  }
  lab.drop = nullptr;
}

std::vector<std::pair<std::uint64_t, std::uint64_t>> gaps_of(const Lab::Peer& peer) {
  std::vector<std::pair<std::uint64_t, std::uint64_t>> gaps;
  for (const GapNotice& gap : peer.gaps) gaps.emplace_back(gap.first.raw(), gap.last.raw());
  return gaps;
}

std::ptrdiff_t period_gaps_of(const Lab::Peer& peer) {
  return std::ranges::count(peer.notices, TopicNotice::Kind::absent, &TopicNotice::kind);
}

TEST(FarBehind, AllThatIsForgottenIsToldWithinSecondsAndTheRestComes) {
  Lab lab{4, caches_of(10)};
  const TopicTag tag = lab.all_subscribe(0);

  publish_past(lab, tag, 40, {1, 10, 20});
  lab.pass(seconds{15});

  EXPECT_THAT(gaps_of(lab.at(3)), ElementsAre(Pair(2, 9), Pair(11, 19), Pair(21, 30)));
  EXPECT_EQ(lab.at(3).got.size(), 13U);
}

TEST(FarBehind, NobodyButItsPublisherSaysThatAnEventIsForgotten) {
  Lab lab{4};
  const TopicTag tag = lab.all_subscribe(0);
  publish_past(lab, tag, 3, {1, 3});
  lab.drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::repair; };
  const Lab::Peer& publisher = lab.at(0);
  std::array<std::byte, have_entry_bytes_max> room, frame;
  HaveWriter lie{room};
  const TopicId topic = lab.at(3).core->directory().find(tag)->id;
  ASSERT_TRUE(lie.add(wire::stream_tag(toy_crypto(), topic, publisher.self.id, Incarnation{1}), Seq{3}, {}));
  const Bytes expired = Bytes{frame}.first(*wire::encode(wire::Expired{tag, lie.written()}, frame));

  const LinkId from_liar = lab.at(3).core->links().find(lab.at(1).self.id)->id;
  lab.at(3).core->on_frame(lab.now(), from_liar, Flow::control, Frame{expired, {}, false});
  lab.pass(seconds{30});

  EXPECT_THAT(lab.at(3).gaps, testing::IsEmpty());
}

// Two peers tell peer `to` of streams with three events each, of which nobody holds anything. Their tags are
// lower than any other. One member's word would cause no gap.
void tell_of_streams_without_holder(Lab& lab, TopicTag tag, std::uint64_t streams, std::uint64_t after = 0,
                                    std::size_t to = 3) {
  std::vector<std::byte> room(streams * 16), frame(room.size() + 64);
  HaveWriter have{room};
  for (std::uint64_t i = 1; i <= streams; ++i) ASSERT_TRUE(have.add(StreamTag{after + i}, Seq{3}, {}));
  const Bytes told = Bytes{frame}.first(*wire::encode(wire::Have{tag, have.written()}, frame));
  for (const std::size_t teller : {(to + 2) % 4, (to + 3) % 4}) {
    const LinkId from = lab.at(to).core->links().find(lab.at(teller).self.id)->id;
    lab.at(to).core->on_frame(lab.now(), from, Flow::control, Frame{told, {}, false});
  }
}

TEST(FarBehind, AStreamOfWhichNothingIsLeftIsAGapAndThenNobodyAsksForIt) {
  Lab lab{4};
  const TopicTag tag = lab.all_subscribe(0);
  lab.pass(seconds{200});

  for (std::size_t to = 0; to < lab.size(); ++to) tell_of_streams_without_holder(lab, tag, 1, 0, to);
  lab.pass(seconds{50});
  EXPECT_EQ(period_gaps_of(lab.at(3)), 0);
  lab.pass(seconds{600});
  lab.sent.clear();
  lab.pass(seconds{60});

  EXPECT_EQ(period_gaps_of(lab.at(3)), 1);
  EXPECT_EQ(lab.sent[wire::Kind::pull], 0U);
}

TEST(FarBehind, TheGapOfAStreamOfWhichNothingCameHasAPeriod) {
  Lab lab{4, caches_of(1)};
  const TopicTag tag = lab.all_subscribe(0);
  lab.open(1, Use::publish);
  lab.pass(seconds{200});

  publish_past(lab, tag, 2, {});
  lab.publish(1, tag, "takes the room in every cache");
  lab.pass(seconds{90});

  EXPECT_THAT(lab.at(3).gaps, testing::IsEmpty());
  EXPECT_EQ(period_gaps_of(lab.at(3)), 1);
}

TEST(FarBehind, AStreamThatIsGivenUpAndHasNoRoomIsCounted) {
  CoreConfig config;
  config.streams.unnamed_max = 1;
  Lab lab{4, config};
  const TopicTag tag = lab.all_subscribe(0);
  lab.pass(seconds{200});

  tell_of_streams_without_holder(lab, tag, 2);
  lab.pass(seconds{100});

  EXPECT_EQ(period_gaps_of(lab.at(3)), 1);
  EXPECT_EQ((lab.at(3).drops[{DropReason::streams_full, PeerId{}}]), 3U);
}

TEST(FarBehind, TheAgeOfASubscriptionDoesNotMakeAGapExact) {
  Lab lab{4};
  const TopicTag tag = lab.all_subscribe(0);
  for (std::uint64_t streams = 1; streams <= 3; ++streams) {
    lab.at(3).notices.clear();
    tell_of_streams_without_holder(lab, tag, streams);
    lab.pass(seconds{400});
    EXPECT_GT(period_gaps_of(lab.at(3)), 0);
  }
  EXPECT_THAT(lab.at(3).gaps, testing::IsEmpty());
  EXPECT_EQ(lab.at(3).core->topic(tag)->streams, 3U);
}

TEST(FarBehind, TheClaimOfOneMemberGivesEverySubscriberOneGapWithAPeriod) {
  Lab lab{4};
  const TopicTag tag = lab.all_subscribe(0);
  std::vector<std::byte> claim(64);
  claim.resize(*wire::encode(wire::Have{tag, SingleHaveEntry{StreamTag{7}, Seq{3}, {}}.bytes()}, claim));
  PeerCore& core = *lab.at(3).core;
  for (int round = 0; round < 2; ++round) {
    core.on_frame(lab.now(), core.links().find(lab.at(1).self.id)->id, Flow::control,
                  Frame{claim, {}, false});
    lab.pass(seconds{200});
  }
  for (const std::size_t peer : {0U, 2U, 3U}) {
    EXPECT_EQ(period_gaps_of(lab.at(peer)), 1) << peer;
    EXPECT_EQ(lab.at(peer).core->topic(tag)->streams, 0U) << peer;
  }
}

TEST(FarBehind, StreamsThatNobodyHoldsKeepNoOtherFromBeingAskedFor) {
  Lab lab{4};
  const TopicTag tag = lab.all_subscribe(0);
  for (const std::uint64_t after : {0U, 1000U}) tell_of_streams_without_holder(lab, tag, 1000, after);

  publish_past(lab, tag, 1, {});
  lab.pass(seconds{10});

  EXPECT_EQ(lab.at(3).got.size(), 1U);
  EXPECT_LT(lab.sent[wire::Kind::have_not], 1000U);  // not one for each stream
}

TEST(Unacknowledged, EventsAreResentOncePerIntervalWhileMoreBecomeOverdue) {
  Lab lab{2};
  const TopicTag tag = lab.open(0, Use::subscribe);
  lab.open(1, Use::subscribe);
  ASSERT_TRUE(lab.gather(tag));
  int copies_of_first = 0;
  lab.drop = [&](const Lab::Packet& packet, wire::Kind kind) {
    if (kind == wire::Kind::cast && wire::first_of(packet.body.bytes()) == Seq{1}) ++copies_of_first;
    return kind == wire::Kind::cast || kind == wire::Kind::repair;
  };

  for (int i = 0; i < 120; ++i) {
    lab.publish(0, tag, "x");
    lab.pass(milliseconds{100});
  }

  EXPECT_EQ(copies_of_first, 3);  // at 0, 5 and 10 s
}

}  // namespace
}  // namespace boato::lab
