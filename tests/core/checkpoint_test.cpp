// SPDX-License-Identifier: Apache-2.0
// Totally ordered topics in memory: reading by number, state transfer, and trimming by checkpoints.
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/batch_chain.hpp"
#include "overlay/wire/past_messages.hpp"
#include "tests/core/lifecycle_lab.hpp"

#include <array>
#include <string>
#include <vector>

namespace boato::lab {
namespace {

class Checkpoints : public ::testing::Test {
 protected:
  static CoreConfig config() {
    CoreConfig config;
    config.cache.age_max = seconds{2};  // only the stores have older events
    config.sequencer.log_entries = 8;   // a new voter starts from a snapshot
    config.replication.succession.grow_after = seconds{1};
    config.replication.ram.bytes_max = std::size_t{1} << 20;
    return config;
  }
  void start(std::size_t peers, Hold hold = Hold::checkpoint) {
    while (lab.size() < peers) lab.add();
    lab.pass(seconds{5});
    tag = lab.open(0, Use::publish, Contract{.order = Order::total, .hold = hold});
    ASSERT_TRUE(lab.gather(tag));
    lab.pass(seconds{1});
  }
  // Each event holds its own number.
  void put(std::size_t peer, std::uint64_t count, std::uint64_t keep_from = 0) {
    if (lab.at(peer).published == 0) lab.open(peer, Use::publish);
    ASSERT_TRUE(lab.gather(tag));
    std::array<std::byte, 32> room{};
    wire::EventExt ext;
    ext.keep_from = keep_from;
    for (; count > 0; --count) {
      lab.publish(peer, tag, std::to_string(++last), Bytes{room}.first(*wire::encode_ext(ext, room)));
      lab.pass(milliseconds{5});
    }
    lab.pass(seconds{4});
  }
  ReaderId open_reader(std::size_t peer, std::uint64_t from) {
    lab.open(peer, Use::publish);
    Lab::Peer& reader = lab.at(peer);
    reader.got.clear();
    reader.gaps.clear();
    reader.notices.clear();
    const auto id = reader.core->open_reader(lab.now(), tag, {PastKind::number, from});
    EXPECT_TRUE(id);
    lab.settle(peer);
    return *id;
  }
  void expect_range(std::size_t peer, std::uint64_t first) {
    std::vector<std::string> wanted, got;
    for (std::uint64_t number = first; number <= last; ++number) wanted.push_back(std::to_string(number));
    for (const Got& event : lab.at(peer).got) got.push_back(event.payload);
    EXPECT_EQ(got, wanted) << "at peer " << peer;
    EXPECT_TRUE(was_told(lab.at(peer), TopicNotice::Kind::live));
  }
  void expect_history(std::size_t peer, std::uint64_t from, std::uint64_t first) {
    const ReaderId id = open_reader(peer, from);
    lab.pass(seconds{2});
    expect_range(peer, first);
    lab.at(peer).core->close_reader(lab.now(), tag, id);
    lab.settle(peer);
  }
  std::uint64_t kept(std::size_t peer) { return lab.at(peer).core->topic(tag)->kept_events; }
  void await_recovery(std::size_t peer) {
    for (int i = 0; i < 3000 && !lab.at(peer).core->recoveries().empty(); ++i) lab.pass(milliseconds{10});
    ASSERT_TRUE(lab.at(peer).core->recoveries().empty());
  }

  Lab lab{0, config()};
  TopicTag tag;
  std::uint64_t last = 0;
};

TEST_F(Checkpoints, AnyOrderedTopicInMemoryIsReadFromANumber) {
  start(3, Hold::none);
  put(0, 20);
  put(1, 20);
  lab.add();
  lab.pass(seconds{3});

  expect_history(3, 15, 15);
  expect_history(1, 1, 1);
}

TEST_F(Checkpoints, AReplicaReadsItsOwnStoreAndSkipsTheStartOfTheChannel) {
  start(3);
  put(0, 200);
  lab.drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::past_give; };
  const std::uint64_t before = lab.at(1).counts[Counter::events_pulled];

  expect_history(1, 196, 196);

  EXPECT_LE(lab.at(1).counts[Counter::events_pulled] - before, 12U);
}

TEST_F(Checkpoints, AReaderRefusesAFrameWithOneForgedBatchAmongOthers) {
  start(3);
  put(0, 20);
  lab.add();
  lab.pass(seconds{5});
  bool has_forged = false;
  lab.change = [&](Lab::Packet& packet, wire::Kind) {
    wire::PastGive give;
    const auto batches = wire::split_batches(packet.body.bytes());
    if (batches.size() < 3 || !wire::decode(packet.envelope, give) || give.topic != tag ||
        std::exchange(has_forged, true))
      return;
    const SlabRef forged{SlabPool::make_exact(packet.body.size())};
    std::ranges::copy(packet.body.bytes(), forged.data());
    forged.data()[batches[0].size() + batches[1].size() - 1] = std::byte{'x'};
    packet.body = forged.slice(0, forged.capacity());
  };

  open_reader(3, 1);
  lab.pass(seconds{10});

  EXPECT_TRUE(has_forged);
  expect_range(3, 1);
}

TEST_F(Checkpoints, AVoterFetchesAnEventThatRepairHasGivenUp) {
  start(3, Hold::none);
  put(0, 1);
  lab.drop = [](const Lab::Packet& packet, wire::Kind kind) {
    return packet.to == 2 && (kind == wire::Kind::cast || kind == wire::Kind::repair);
  };
  put(0, 1);
  lab.pass(seconds{90});
  lab.drop = {};
  lab.kill(1);

  put(0, 1);
  lab.pass(seconds{10});

  expect_history(0, 1, 1);
}

TEST_F(Checkpoints, TheSurvivorOfARecoveryNamesItsAddressesAtOnce) {
  start(1);
  lab.add();
  lab.pass(milliseconds{200});
  lab.kill(0, false);
  const TopicRecord& record = *lab.at(1).core->directory().find(tag);
  const PeerId& survivor = lab.at(1).self.id;

  ASSERT_TRUE(lab.at(1).core->recover_topic(lab.now(), record.name, survivor));
  lab.settle(1);

  EXPECT_FALSE(record.addresses_of(survivor).empty());
}

TEST_F(Checkpoints, ARollingRestartLosesNothing) {
  start(3);
  put(0, 30);
  put(1, 1, 11);
  for (std::size_t peer = 0; peer < 3; ++peer) {
    lab.kill(peer);
    put((peer + 1) % 3, 10);
    lab.restart(peer, (peer + 1) % 3);
    await_recovery(peer);
    EXPECT_EQ(kept(peer), last - 10);
  }
  put(2, 5);

  for (std::size_t peer = 0; peer < 3; ++peer) expect_history(peer, 1, 11);
}

TEST_F(Checkpoints, NewReplicasCopyEverythingAndALeavingOneHandsItOver) {
  start(1);
  put(0, 30);
  lab.add();
  lab.add();
  lab.pass(seconds{20});
  EXPECT_EQ(kept(1), 30U);
  EXPECT_EQ(kept(2), 30U);
  lab.add();
  lab.pass(seconds{5});

  bool done = false;
  for (int i = 0; i < 300 && !done; ++i) {
    done = lab.at(0).core->hand_over(lab.now()).at(0).state == HandoverStep::State::done;
    lab.settle(0);
    lab.pass(milliseconds{100});
  }
  ASSERT_TRUE(done);
  lab.kill(0);

  EXPECT_EQ(kept(3), 30U);
  expect_history(3, 1, 1);
}

TEST_F(Checkpoints, AllVotersRestartWhileTheLogNamesANewcomerThatTheRecordLacks) {
  start(3, Hold::none);
  lab.add();
  lab.pass(seconds{5});
  // Only voter 2 gets the entry that replaces voter 0, so nobody commits it.
  bool appended = false;
  lab.drop = [&](const Lab::Packet& packet, wire::Kind kind) {
    appended = appended || (kind == wire::Kind::order && packet.to != 3);
    return appended && (kind == wire::Kind::ordered || (kind == wire::Kind::order && packet.to != 2));
  };
  for (int i = 0; i < 3000 && !appended; ++i) {
    static_cast<void>(lab.at(0).core->hand_over(lab.now()));
    lab.settle(0);
    lab.pass(milliseconds{5});
  }
  ASSERT_TRUE(appended);
  lab.pass(milliseconds{5});
  for (const std::size_t peer : {0U, 1U, 3U}) lab.kill(peer);
  lab.drop = {};
  for (const std::size_t peer : {0U, 1U}) lab.restart(peer, 2);
  lab.pass(seconds{3});
  lab.kill(2);
  for (const std::size_t peer : {2U, 3U}) lab.restart(peer, 0);
  lab.pass(seconds{5});

  put(1, 1);
  lab.pass(seconds{20});

  EXPECT_EQ(lab.at(1).core->topic(tag)->order->number, 1U);
}

TEST_F(Checkpoints, ARestartedSingleReplicaBeginsAnEmptyLogAndItsPublishersContinue) {
  start(1);
  lab.add(wire::flag_guest);
  lab.pass(seconds{2});
  put(0, 10);
  put(1, 10);
  put(0, 1, 5);
  lab.kill(0);
  lab.restart(0, 0);
  lab.pass(seconds{10});
  last = 0;

  put(1, 3);

  expect_history(0, 1, 1);
}

TEST_F(Checkpoints, ACheckpointDeletesOnlyTheEventsBelowIt) {
  start(3);
  put(0, 10);
  put(1, 10);
  put(0, 10);
  lab.pass(minutes{11});
  EXPECT_EQ(kept(2), 30U);

  put(2, 1, 16);

  for (std::size_t peer = 0; peer < 3; ++peer) EXPECT_EQ(kept(peer), 16U);
  expect_history(1, 1, 16);
  EXPECT_THAT(lab.at(1).gaps, testing::IsEmpty());
  expect_history(1, 4, 16);
  ASSERT_EQ(lab.at(1).gaps.size(), 1U);
  EXPECT_EQ(lab.at(1).gaps[0].first, Seq{4});
  EXPECT_EQ(lab.at(1).gaps[0].last, Seq{15});
  put(2, 1, last + 2);
  EXPECT_EQ(kept(0), 17U);
  put(2, 1, last + 1);
  EXPECT_EQ(kept(0), 1U);
}

// The peer has never reached its seed, and is the only replica of the topic.
void expect_read_without_delay(Lab& lab, std::size_t peer) {
  const TopicTag tag = lab.open(peer, Use::publish, Contract{.order = Order::total, .replicas = 1});
  lab.pass(seconds{15});
  lab.publish(peer, tag, "one");
  lab.pass(seconds{1});
  ASSERT_FALSE(lab.at(peer).core->settled());

  ASSERT_TRUE(lab.at(peer).core->open_reader(lab.now(), tag, {PastKind::events, 1}));
  lab.pass(milliseconds{500});

  EXPECT_EQ(times(lab.at(peer), "one"), 1U);
}

TEST(LonePeer, AReaderDoesNotWaitForASeedThatWasDownAtTheStart) {
  Lab lab{1};
  lab.open(0, Use::publish, Contract{.order = Order::total, .replicas = 1});
  lab.kill(lab.add());
  lab.kill(0);
  lab.restart(0, 1);

  expect_read_without_delay(lab, 0);
}

// Only a peer without the node register creates a topic before it has joined.
TEST(LonePeer, AReaderOfAnOlderReleaseDoesNotWaitForASeedThatWasDownAtTheStart) {
  Lab lab{1};
  lab.kill(0);

  expect_read_without_delay(lab, lab.add(Lacks{wire::flag_register}));
}

TEST_F(Checkpoints, AReaderThatIsOvertakenGetsAGapAtOnce) {
  start(3);
  put(0, 5);
  const ReaderId id = open_reader(1, 1);
  lab.pass(seconds{1});
  lab.at(1).core->set_room(lab.now(), tag, id, false);
  put(0, 20);
  put(0, 1, 21);
  lab.at(1).got.clear();

  lab.at(1).core->set_room(lab.now(), tag, id, true);
  lab.pass(seconds{1});

  expect_range(1, 21);
  ASSERT_EQ(lab.at(1).gaps.size(), 1U);
  EXPECT_EQ(lab.at(1).gaps[0].reason, GapReason::expired);
}

TEST_F(Checkpoints, TrimmingContinuesAfterAMajorityHasRestarted) {
  start(3);
  put(0, 10);
  put(1, 10);
  lab.kill(1);
  lab.kill(2);
  lab.restart(1, 0);
  lab.restart(2, 0);
  await_recovery(1);
  await_recovery(2);
  put(2, 5);
  expect_history(1, 1, 1);

  put(0, 1, 23);

  for (std::size_t peer = 0; peer < 3; ++peer) EXPECT_EQ(kept(peer), 4U);
  expect_history(2, 1, 23);
}

TEST_F(Checkpoints, AFullStoreRefusesEventsUntilACheckpointFreesIt) {
  start(3);
  const std::string payload(100'000, 'x');
  for (int i = 0; i < 25; ++i) {
    lab.publish(0, tag, payload);
    lab.pass(milliseconds{10});
    EXPECT_EQ(lab.at(1).core->memory_lacks_room(), i >= 10);
  }
  EXPECT_EQ(kept(1), 21U);

  put(1, 1, 22);
  lab.pass(seconds{5});

  EXPECT_FALSE(lab.at(1).core->memory_lacks_room());
  EXPECT_EQ(lab.at(1).core->topic(tag)->order->number, 26U);
}

}  // namespace
}  // namespace boato::lab
