// SPDX-License-Identifier: Apache-2.0
// When a missing event becomes a gap, on whole cores in virtual time.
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

}  // namespace
}  // namespace boato::lab
