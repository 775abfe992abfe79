// SPDX-License-Identifier: Apache-2.0
// Holes, checkpoints, salvage and new generations.
#include "tests/queue/log.hpp"

#include <gtest/gtest.h>

namespace boato::queue {
namespace {

class Following : public ::testing::Test {
 protected:
  Following() {
    for (int i = 0; i < 4; ++i) log.put();
  }
  void expect_equal_states() const {
    EXPECT_TRUE(follower.current());
    EXPECT_TRUE(follower.state().snapshot() == log.state.snapshot());
  }

  TestLog log;
  LogFollower follower{{}, 1};
};

TEST_F(Following, ACheckpointInPartsCoversAHole) {
  const Buffer snapshot = log.state.snapshot();
  log.add(Checkpoint{1, 4, 0, 0, 2, Bytes{snapshot}.first(10)});
  log.put();
  log.read(follower, 1, 4);
  EXPECT_TRUE(follower.stuck());

  log.add(Checkpoint{1, 4, 0, 1, 2, Bytes{snapshot}.subspan(10)});
  log.read(follower, 1, 4);

  expect_equal_states();
}

TEST_F(Following, AStartAtTheEndReadsOnlyWhatFollowsTheLastCheckpoint) {
  for (int i = 0; i < 1000; ++i) log.put();
  log.append(log.checkpoint());
  for (int i = 0; i < 10; ++i) log.put();
  follower.start_at_end(2, log.events.size());

  log.read(follower);

  expect_equal_states();
  EXPECT_FALSE(follower.loss());
  EXPECT_LT(log.events_read, 60U);
}

TEST_F(Following, AStartAtTheEndReadsTheWholeLogIfItHasNoCheckpoint) {
  for (int i = 0; i < 1000; ++i) log.put();
  follower.start_at_end(2, log.events.size());

  log.read(follower);

  expect_equal_states();
}

TEST_F(Following, AStartAtTheEndTakesNoVoidSalvage) {
  for (int i = 0; i < 100; ++i) log.put();
  log.append(log.checkpoint());
  log.put();
  log.add(Salvage{log.events.size() - 1});
  log.put();
  follower.start_at_end(4, log.events.size());

  log.read(follower);

  expect_equal_states();
}

TEST_F(Following, ACheckpointOfAnEarlierGenerationIsVoid) {
  const Buffer checkpoint = log.checkpoint();
  log.generation = 2;
  log.append(checkpoint);

  log.read(follower, 1, 2);

  EXPECT_TRUE(follower.stuck());
  EXPECT_EQ(log.state.checkpoint_version(), 0U);
}

TEST_F(Following, OnlyARequestBehindTheHoleShowsThatAKeeperHasNoState) {
  log.add(WantCheckpoint{});
  log.put();
  log.put();
  log.read(follower, 6, 6);
  ASSERT_TRUE(follower.stuck());
  EXPECT_FALSE(follower.is_stuck_too(log.stream.publisher));

  log.add(WantCheckpoint{});
  log.read(follower, 6, 6);

  EXPECT_TRUE(follower.is_stuck_too(log.stream.publisher));
}

TEST_F(Following, AllKeepersReplayWhatFollowsASalvagedHole) {
  LogFollower whole{{}, 1};
  log.read(whole);
  log.read(follower, 1, 2);
  log.add(Salvage{follower.after_hole()});

  log.read(whole);
  log.read(follower, 1, 2);

  EXPECT_TRUE(follower.current());
  EXPECT_EQ(follower.state().messages().size(), 2U);
  EXPECT_TRUE(follower.state().snapshot() == whole.state().snapshot());
}

// A keeper that was paused may ask for a salvage before it has read the checkpoint.
TEST_F(Following, ASalvageAfterACoveringCheckpointIsVoid) {
  log.append(log.checkpoint());
  log.add(Salvage{3});

  log.read(follower);

  expect_equal_states();
}

TEST_F(Following, ACheckpointFromBeforeASalvageIsNotRestoredAgainAndAgain) {
  const Buffer checkpoint = log.checkpoint();
  log.add(Salvage{2});
  log.append(checkpoint);

  log.read(follower, 1, 3);

  EXPECT_TRUE(follower.stuck());
}

TEST_F(Following, ANewGenerationIsReadFromTheStart) {
  log.read(follower);

  follower.on_generation(2);

  EXPECT_EQ(follower.read_from(), 1U);
  EXPECT_FALSE(follower.current());
}

TEST_F(Following, EventsThatALaterGenerationReplacesAreSkipped) {
  TestLog later;
  later.put();
  later.put();
  later.generation = 2;
  later.want(1);
  LogFollower fresh{{}, 2};
  Changes changes;
  for (int reader = 0; reader < 2; ++reader) {
    fresh.on_reading();
    for (std::uint64_t number = 1; number <= 4; ++number) fresh.on_event(log.at(number), changes);
    fresh.on_event(later.at(3), changes);
  }
  fresh.on_live();

  EXPECT_TRUE(fresh.current());
  EXPECT_TRUE(fresh.state().snapshot() == later.state.snapshot());
}

TEST_F(Following, AHoleOfALiveReaderIsReadAgain) {
  log.read(follower);
  log.put();
  log.put();
  Changes changes;

  follower.on_event(log.at(6), changes);

  EXPECT_FALSE(follower.stuck());
  log.read(follower);
  expect_equal_states();
}

TEST_F(Following, MessagesInAHoleAreGivenUp) {
  log.want(2);
  log.append(log.checkpoint());
  log.read(follower, 2, 3);
  const Lost lost = follower.loss().value_or(Lost{});

  log.add(lost);
  log.read(follower, 2, 3);

  expect_equal_states();
  EXPECT_FALSE(follower.loss());
  const Figures figures = log.state.figures(0);
  EXPECT_EQ(figures.totals.missed, 2U);
  EXPECT_EQ(figures.leased, 1U);
  EXPECT_EQ(figures.waiting, 1U);
}

}  // namespace
}  // namespace boato::queue
