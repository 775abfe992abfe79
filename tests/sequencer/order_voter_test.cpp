// SPDX-License-Identifier: Apache-2.0
// The log as its owner sees it.
#include "overlay/sequencer/entry_codec.hpp"
#include "tests/sequencer/schedule_kit.hpp"
#include "tests/sequencer/world.hpp"

#include <gtest/gtest.h>

#include <array>
#include <vector>

namespace boato::lab {
namespace {

TEST(OrderVoter, AloneDecidesAtOnce) {
  Self self;
  self.id.raw[0] = 1;
  self.incarnation = Incarnation{5};
  const LinkTable links;
  OrderVoter voter{{}, wire::ReplicaSet{std::vector{self.id}}, self, links, TopicTag{7}, Rng{1}};
  const StreamKey stream{self.id, Incarnation{5}}, other{PeerId{}, Incarnation{3}};
  Effects fx;

  voter.on_payload(Time{}, stream, Seq{3}, fx);
  voter.flush(Time{}, fx);
  voter.on_payload(Time{}, other, Seq{1}, fx);
  voter.on_payload(Time{}, stream, Seq{4}, fx);
  voter.flush(Time{}, fx);

  ASSERT_EQ(voter.committed().size(), 3u);
  EXPECT_EQ(voter.committed()[0], (OrderedRun{5, 2, 1, stream, Seq{1}, 3}));
  EXPECT_EQ(voter.committed()[1], (OrderedRun{5, 3, 4, other, Seq{1}, 1}));
  EXPECT_EQ(voter.committed()[2], (OrderedRun{5, 4, 5, stream, Seq{4}, 1}));
  EXPECT_TRUE(voter.is_leader());
  EXPECT_EQ(voter.next_deadline(), never);
  EXPECT_TRUE(fx.empty());
}

TEST(OrderVoter, WhatIsTakenDoesNotComeAgain) {
  Self self;
  const LinkTable links;
  OrderVoter voter{{}, wire::ReplicaSet{std::vector{self.id}}, self, links, TopicTag{7}, Rng{1}};
  Effects fx;
  for (std::uint64_t i = 1; i <= 5; ++i) {
    voter.on_payload(Time{}, StreamKey{}, Seq{i}, fx);
    voter.flush(Time{}, fx);
  }

  voter.consume(3);

  ASSERT_EQ(voter.committed().size(), 2u);
  EXPECT_EQ(voter.committed()[0].number, 4u);
}

TEST(OrderLog, NumbersTheOlderStreamsOfAPublisherFirst) {
  OrderLog log{100, 2};
  const OrderEpoch epoch{1, 0, Incarnation{1}};
  log.append({EntryKind::start, epoch});
  for (std::uint64_t start = 5; start > 0; --start) log.hold({{}, Incarnation{start}}, Seq{1}, Seq{1});

  log.number_pending(epoch, 100, 100);

  EXPECT_EQ(log.number_at(log.tail() + 1), 6U);
  log.check_invariants();
}

// One publisher has had numbers in the incarnations 10 to 29.
class ManyStarts : public testing::Test {
 protected:
  ManyStarts() {
    log_.append({.kind = EntryKind::found, .epoch = epoch_, .seats = {1, 1, {}}});
    for (std::uint64_t start = 10; start < 30; ++start) BOATO_CHECK(numbers(log_, start));
    log_.commit(log_.tail());
  }
  bool numbers(OrderLog& log, std::uint64_t start, Seq upto = Seq{1}) {
    const StreamKey stream{{}, Incarnation{start}};
    log.hold(stream, Seq{1}, upto);
    log.number_pending(epoch_, 100, 100);
    log.check_invariants();
    return log.numbered(stream) == upto;
  }
  [[nodiscard]] LogState seated_state() const {
    LogState state = log_.state(log_.tail());
    state.seats.voters.push_back({});
    return state;
  }

  const OrderEpoch epoch_{1, 0, Incarnation{1}};
  OrderLog log_{100, 16};
};

TEST_F(ManyStarts, AnOlderStreamStillGetsNumbers) {
  EXPECT_TRUE(numbers(log_, 5));
  EXPECT_TRUE(numbers(log_, 10, Seq{2}));
}

TEST_F(ManyStarts, AnOlderStreamWaitsForTheUpgradeOfTheOtherVoters) {
  log_.limit_starts(true);
  EXPECT_FALSE(numbers(log_, 5));
  log_.limit_starts(false);
  EXPECT_TRUE(numbers(log_, 5));
}

TEST_F(ManyStarts, ASnapshotKeepsEveryStream) {
  const LogState state = seated_state();
  EXPECT_EQ(read_state(pack_state(state)), state);
}

TEST_F(ManyStarts, AStreamThatTheFormerReleaseHasForgottenGetsNoSecondNumber) {
  // That release writes the last 16 streams, and no row with incarnation 0.
  LogState state = seated_state();
  state.streams.erase(state.streams.begin(), state.streams.end() - 16);
  std::vector<std::byte> packed = pack_state(state);
  constexpr std::ptrdiff_t row_bytes = 34;
  const auto rows = packed.end() - 17 * row_bytes;
  ASSERT_EQ(rows[-1], std::byte{17});
  rows[-1] = std::byte{16};
  packed.erase(rows, rows + row_bytes);

  OrderLog upgraded{100, 16}, follower{100, 16};
  ASSERT_TRUE(upgraded.install(*read_state(packed)));
  ASSERT_TRUE(follower.install(*read_state(pack_state(upgraded.state(upgraded.tail())))));

  for (OrderLog* log : {&upgraded, &follower}) {
    EXPECT_FALSE(numbers(*log, 13));
    EXPECT_TRUE(numbers(*log, 14, Seq{2}));
  }
}

TEST(OrderLog, AVoterThatInstallsAStateDoesNotNumberARetiredStreamAgain) {
  OrderLog leader{100, 16}, behind{100, 16};
  const OrderEpoch epoch{1, 0, Incarnation{1}};
  const StreamKey stream{PeerId{{1}}, Incarnation{7}};
  leader.append({.kind = EntryKind::found, .epoch = epoch, .seats = {1, 1, {Seat{}}}});
  leader.hold(stream, Seq{1}, Seq{3});
  behind.hold(stream, Seq{1}, Seq{3});
  leader.number_pending(epoch, 100, 100);
  leader.commit(leader.tail());
  leader.retire([](const StreamKey&) { return true; });
  EXPECT_EQ(leader.streams(), 1U);  // an entry still names it
  leader.trim(0);
  leader.retire([](const StreamKey&) { return true; });
  EXPECT_EQ(leader.streams(), 0U);

  const auto state = read_state(pack_state(leader.state(leader.committed())));
  ASSERT_TRUE(state && behind.install(*state));

  EXPECT_FALSE(behind.pending());
  EXPECT_TRUE(behind.may_be_retired(stream));
  EXPECT_FALSE(behind.may_be_retired({PeerId{{2}}, Incarnation{8}}));
  behind.check_invariants();
}

TEST(OrderVoter, APublisherMayStartForEver) {
  Self self;
  const LinkTable links;
  SequencerConfig config;
  config.streams_max = 40;
  config.log_entries = 10;
  OrderVoter voter{config, wire::ReplicaSet{std::vector{self.id}}, self, links, TopicTag{7}, Rng{1}};
  Effects fx;

  for (std::uint64_t start = 1; start <= 1000; ++start) {
    voter.on_payload(Time{}, StreamKey{{}, Incarnation{start}}, Seq{1}, fx);
    voter.flush(Time{}, fx);
    voter.retire_streams([](const StreamKey& stream) { return stream.incarnation != Incarnation{500}; });
  }
  voter.on_payload(Time{}, StreamKey{{}, Incarnation{500}}, Seq{2}, fx);
  voter.flush(Time{}, fx);

  EXPECT_EQ(voter.view().number, 1001u);  // The late event of an unfinished stream gets one too.
  EXPECT_LE(voter.log().streams(), 40u);
  EXPECT_EQ(voter.next_deadline(), never);
  EXPECT_TRUE(fx.drops().empty());
  voter.check_invariants();
}

// The holder of epoch 2 lacked the last entry of epoch 1, which nobody had decided. That of epoch 3 had it,
// and its log is decided; then comes what the one before had sent.
TEST(OrderVoter, AnOlderLogThatComesLateIsNoFork) {
  std::array<PeerId, 3> ids{};
  for (std::uint8_t i = 0; i < 3; ++i) ids[i].raw[0] = static_cast<std::uint8_t>(i + 1);
  Self self;
  self.id = ids[2];
  self.incarnation = Incarnation{30};
  LinkTable links;
  for (std::uint8_t i = 0; i < 2; ++i) {
    LinkUp up;
    up.link = LinkId{i + 1U};
    up.peer = ids[i];
    up.flags = wire::release_flags;
    links.add(up, Time{});
  }
  OrderVoter voter{{}, wire::ReplicaSet{ids}, self, links, TopicTag{7}, Rng{1}};
  const StreamKey stream{ids[0], Incarnation{10}};
  const OrderEpoch first{1, 0, Incarnation{10}}, second{2, 1, Incarnation{20}}, third{3, 0, Incarnation{10}};
  Seats seats{
      10, 1, {{0, ids[0], Incarnation{10}}, {1, ids[1], Incarnation{20}}, {2, ids[2], Incarnation{30}}}};
  const Entry found{EntryKind::found, first, {}, {}, 0, seats}, one{EntryKind::run, first, stream, Seq{1}, 1};
  const Entry two{EntryKind::run, first, stream, Seq{2}, 1}, start{EntryKind::start, second};
  Effects fx;
  const auto send = [&](std::uint32_t link, const OrderEpoch& log, const std::vector<Entry>& entries,
                        std::uint64_t commit) {
    EntryWriter writer;
    for (const Entry& e : entries) writer.add(e);
    const wire::VoterState state{log, 1, log.voter, log.incarnation, entries.size(), commit};
    voter.on(Time{}, *links.find(LinkId{link}), wire::Order{TopicTag{7}, state, log, 0, 0, writer.bytes()},
             fx);
    voter.flush(Time{}, fx);
  };
  voter.on_payload(Time{}, stream, Seq{2}, fx);

  send(1, third, {found, one, two}, 3);
  ASSERT_EQ(voter.log().committed(), 3u);
  send(2, second, {found, one, start}, 2);

  EXPECT_FALSE(voter.view().forked);
  EXPECT_EQ(voter.log().committed(), 3u);
}

TEST(OrderVoter, ThreeAgreeAndRest) {
  VoterWorld world{{}};
  const std::size_t stream = world.new_stream();
  world.run(seconds{1});

  for (int i = 0; i < 20; ++i) {
    world.publish(stream);
    world.run(milliseconds{5});
  }
  world.run(seconds{2});

  EXPECT_EQ(world.unsettled(), "");
  EXPECT_EQ(world.judge().numbers(), 20u);
  const std::uint64_t frames = world.frames();
  world.run(seconds{3600});
  EXPECT_EQ(world.frames(), frames);  // an idle topic costs nothing
}

// The record of the new configuration needs the signatures of a quorum of the former voters.
TEST(OrderVoter, RemovedVotersLearnThatTheirRemovalIsCommitted) {
  VoterWorld world{on_disk()};
  const std::size_t leader = begin(world);
  world.directory = false;
  world.disk_delay = [&](std::size_t voter) { return milliseconds{voter == leader ? 30 : 1}; };

  world.appoint({leader});
  world.run(seconds{10});

  for (const std::size_t voter : world.all()) EXPECT_EQ(world.voter(voter).view().configuration, 2U) << voter;
}

// The first event of its stream has a number, and each further sync takes 50 ms.
struct SlowDisks : VoterWorld {
  static VoterWorldOptions options() {
    VoterWorldOptions o = on_disk();
    o.syncs_payload = true;
    return o;
  }
  SlowDisks() : VoterWorld{options()} {
    spread = false;
    publish(stream);
    run(seconds{1});
    disk_delay = [](std::size_t) { return milliseconds{50}; };
  }
  std::size_t leader = begin(*this), stream = new_stream();
};

TEST(OrderVoter, OneSyncCoversAnEventAndItsNumber) {
  SlowDisks world;
  world.publish(world.stream, 3);
  world.run(milliseconds{49});
  EXPECT_EQ(world.judge().numbers(), 1U);
  world.run(milliseconds{30});
  EXPECT_EQ(world.judge().numbers(), 4U);
  EXPECT_EQ(settle(world), "");
}

TEST(OrderVoter, TheEntryOfAnEventThatNoDiskGetsBecomesVoid) {
  SlowDisks world;
  const OrderLog& follower = world.voter((world.leader + 1) % 3).log();
  world.publish(world.stream, 1, {world.leader});
  world.end_stream(world.stream);
  world.run(milliseconds{20});
  ASSERT_EQ(follower.tail(), follower.committed() + 1);
  world.crash(world.leader);
  world.publish(world.new_stream());
  EXPECT_EQ(settle(world), "");
  EXPECT_EQ(world.judge().numbers(), 2U);
}

TEST(OrderVoter, ConditionsAndGroupsHoldForEventsThatAreBeingWritten) {
  SlowDisks world;
  world.publish_only_as(9, world.stream);
  for (const std::uint32_t count : {1U, 1U, 3U}) {
    world.run(seconds{1});
    world.publish_group({count, {7, 0, count}}, world.stream);
  }
  EXPECT_EQ(settle(world), "");
  EXPECT_EQ(world.judge().numbers(), 5U);
}

}  // namespace
}  // namespace boato::lab
