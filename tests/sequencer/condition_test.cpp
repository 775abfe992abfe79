// SPDX-License-Identifier: Apache-2.0
// Compare and set: events that get one certain number or none.
#include "tests/sequencer/world.hpp"

#include <gtest/gtest.h>

#include <vector>

namespace boato::lab {
namespace {

struct Writer {
  std::size_t stream = 0;
  std::uint64_t sent = 0, answered = 0, seen = 0, successes = 0;
};

TEST(Condition, RefusesWithoutANumberAndWithoutAHole) {
  VoterWorld world{{}};
  const std::size_t a = world.new_stream(), b = world.new_stream();
  std::vector<OrderedRun> shown;
  world.shown = [&](std::size_t, const OrderedRun& run) {
    if (shown.empty() || run.lsn > shown.back().lsn) shown.push_back(run);
  };

  world.publish(a, 2);
  world.run(seconds{1});
  world.publish_only_as(2, b);
  world.run(seconds{1});
  world.publish_only_as(3, b);
  world.run(seconds{1});

  ASSERT_EQ(shown.size(), 3u);
  EXPECT_EQ(shown[1].count, 0u);
  EXPECT_EQ(shown[1].number, 3u);  // where the topic is: 2 is taken
  EXPECT_EQ(shown[2].count, 1u);
  EXPECT_EQ(shown[2].number, 3u);
  EXPECT_EQ(world.unsettled(), "");
}

TEST(Condition, TenWritersIncrementOneRegisterWhileItsHoldersDie) {
  VoterWorld world{{}};
  std::vector<Writer> writers(10);
  for (Writer& w : writers) w.stream = world.new_stream();
  world.shown = [&](std::size_t stream, const OrderedRun& run) {
    Writer& w = writers[stream];
    if (run.first.raw() <= w.answered) return;  // another voter has said so
    w.answered = run.first.raw();
    w.seen = run.count == 0 ? run.number - 1 : run.number;
    w.successes += run.count;
  };

  for (int round = 0; round < 400; ++round) {
    for (Writer& w : writers)
      if (w.answered == w.sent && w.successes < 10) ++w.sent, world.publish_only_as(w.seen + 1, w.stream);
    if (round % 50 == 25) world.crash(*world.holder());
    if (round % 50 == 35)
      for (const std::size_t i : world.all()) world.restart(i);
    world.run(milliseconds{20});
  }

  std::uint64_t successes = 0, tries = 0;
  for (const Writer& w : writers) successes += w.successes, tries += w.sent;
  EXPECT_EQ(successes, 100u);
  EXPECT_EQ(world.judge().numbers(), successes);
  EXPECT_GT(tries, successes);
  world.run(seconds{2});  // who came back last has asked who holds the turn
  EXPECT_EQ(world.unsettled(), "");
}

TEST(Condition, AProducersGroupsAreCommittedOnceWhileItsHoldersDie) {
  for (const bool disk : {false, true}) {
    VoterWorldOptions options;
    options.config.disk = disk;
    options.config.journal_bytes = 256;  // a restarted voter begins with a snapshot
    options.config.log_entries = 16;
    VoterWorld world{options};
    const std::size_t first = world.new_stream(), retry = world.new_stream();

    for (std::uint64_t sequence = 1; sequence <= 200; ++sequence) {
      world.publish_group({3, {9, 0, sequence}}, first);
      if (sequence > 5) world.publish_group({3, {9, 0, sequence - 5}}, retry);
      if (sequence % 50 == 25) world.crash(world.holder().value_or(0));
      if (sequence % 50 == 35)
        for (const std::size_t i : world.all()) world.restart(i);
      world.run(milliseconds{20});
    }

    world.run(seconds{5});
    EXPECT_EQ(world.judge().numbers(), 600U);
    EXPECT_EQ(world.unsettled(), "");
  }
}

}  // namespace
}  // namespace boato::lab
