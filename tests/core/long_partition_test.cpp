// SPDX-License-Identifier: Apache-2.0
// When a missing event becomes a gap, on whole cores in virtual time.
#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/repair/loss_judge.hpp"
#include "tests/core/lifecycle_lab.hpp"

#include <gmock/gmock.h>

namespace boato::lab {
namespace {

// Peer 1 subscribes and has the events 1 and 3. Only peer 2, which is cut off, has event 2.
class CutOffPublisher {
 public:
  explicit CutOffPublisher(const CoreConfig& config = {}) : lab_{overlay_size, config} {
    const TopicTag tag = use_implicit_topic(lab_);
    lab_.drop = [](const Lab::Packet& packet, wire::Kind) { return packet.from == 2; };
    lab_.publish(2, tag, "second");
    lab_.drop = {};
    lab_.publish(2, tag, "third");
    lab_.can_dial = [](std::size_t from, std::size_t to) { return from != 2 && to != 2; };
    lab_.drop = [](const Lab::Packet& packet, wire::Kind) { return packet.from == 2 || packet.to == 2; };
  }
  Lab& lab() { return lab_; }

 private:
  Lab lab_;
};

void expect_gap_for_second_event(Lab& lab) {
  EXPECT_THAT(ids_of(lab.at(1)), testing::ElementsAre(1, 3));
  EXPECT_THAT(lab.at(1).gaps, testing::Contains(testing::Field(&GapNotice::first, Seq{2})));
}

TEST(LongPartition, AnEventIsAwaitedWhileItsHolderIsUnreachable) {
  CutOffPublisher world;
  Lab& lab = world.lab();
  lab.pass(minutes{5});
  EXPECT_THAT(ids_of(lab.at(1)), testing::ElementsAre(1));

  lab.can_dial = {};
  lab.drop = {};
  lab.pass(minutes{1});

  EXPECT_THAT(ids_of(lab.at(1)), testing::ElementsAre(1, 2, 3));
  EXPECT_THAT(lab.at(1).gaps, testing::IsEmpty());
}

TEST(LongPartition, TheRetentionEndsTheWait) {
  CutOffPublisher world;
  world.lab().pass(Contract{}.retain_for + minutes{1});
  expect_gap_for_second_event(world.lab());
}

TEST(LongPartition, ARefusedConnectionShowsThatTheHolderHasEnded) {
  CutOffPublisher world;
  world.lab().pass(seconds{1});
  world.lab().kill(2);
  world.lab().dials_refused = true;
  world.lab().pass(minutes{2});
  expect_gap_for_second_event(world.lab());
}

TEST(LongPartition, ASubscriberCanLimitItsWait) {
  CoreConfig config;
  config.multicast.repair_wait_max = seconds{10};
  CutOffPublisher world{config};
  world.lab().pass(seconds{30});
  expect_gap_for_second_event(world.lab());
}

// A judge at peer 1 asks about one event. Peer 3 is the only replica. It is in memory, and not in the roster.
class MemoryReplicaInquiry : public testing::Test {
 protected:
  bool is_lost_after(Duration wait) {
    now += wait;
    Effects fx;
    judge.on_deadline(now, fx);
    return judge.judge_stored(now, stream, {Seq{1}, Seq{1}}) == Seq{1};
  }

  Lab lab{overlay_size};
  const TopicTag tag = use_implicit_topic(lab);
  const StreamTag stream{7};
  const PeerId replica = lab.at(3).self.id;
  const wire::ReplicaSet replicas{std::array{replica}};
  const CoreConfig config{};
  StreamSet streams{config.streams, {}, toy_crypto()};
  EventCache cache{config.cache};
  const MulticastContext context{.config = config.multicast,
                                 .self = lab.at(1).self,
                                 .links = lab.at(1).core->links(),
                                 .roster = *lab.at(1).core->roster(tag),
                                 .streams = streams,
                                 .cache = cache,
                                 .slabs = lab.slabs(),
                                 .tag = tag,
                                 .id = {},
                                 .slot = {},
                                 .name = {},
                                 .replicas = &replicas,
                                 .retain_for = std::chrono::days{7}};
  LossJudge judge{context};
  Time now = lab.now();
};

TEST_F(MemoryReplicaInquiry, WaitsForTheWholeRetention) {
  lab.kill(3);
  for (int day = 0; day < 7; ++day) EXPECT_FALSE(is_lost_after(std::chrono::days{1})) << day;
  is_lost_after(std::chrono::days{1});
  EXPECT_TRUE(is_lost_after(seconds{1}));
}

TEST_F(MemoryReplicaInquiry, EndsWithAnAbstentionAndNotWithSilence) {
  ASSERT_NE(context.links.find(replica), nullptr);
  for (int minute = 0; minute < 30; ++minute) EXPECT_FALSE(is_lost_after(minutes{1})) << minute;
  for (int step = 0; step < 3; ++step) {
    Effects fx;
    judge.on_abstained(now, *context.links.find(replica), stream, fx);
    is_lost_after(seconds{1});
  }
  EXPECT_TRUE(is_lost_after(seconds{1}));
}

TEST(LongPartition, APeerWithoutTheTopicAbstainsUnlessTheRequesterIsOlder) {
  Lab lab{1};
  lab.add(Lacks{wire::flag_denials});
  lab.add();
  lab.pass(seconds{5});
  const SingleHaveEntry events{StreamTag{7}, {}, std::array{SeqRange{Seq{1}, Seq{1}}}};
  std::vector<std::byte> pull(64);
  pull.resize(*wire::encode(wire::Pull{TopicTag{1}, events.bytes()}, pull));
  for (const std::size_t from : {1U, 2U}) {
    PeerCore& core = *lab.at(0).core;
    core.on_frame(lab.now(), core.links().find(lab.at(from).self.id)->id, Flow::control,
                  Frame{pull, {}, false});
    lab.settle(0);
    EXPECT_EQ(lab.sent[wire::Kind::have_not], from - 1);
  }
}

}  // namespace
}  // namespace boato::lab
