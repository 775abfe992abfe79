// SPDX-License-Identifier: Apache-2.0
// The write-ahead log: its cost, its replay, and the life of its segments.
#include "node/store/check.hpp"
#include "node/store/rescue.hpp"
#include "tests/store/lab.hpp"
#include "tests/store/seeds.hpp"

namespace boato {
namespace {

using ::testing::Contains;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::IsEmpty;

AppendBatch large_batch(Lab& lab, std::uint64_t first, const TopicId& topic = test_topic) {
  AppendBatch op = lab.append({1, first, 1});
  op.topic = topic;
  op.bytes = lab.pool.copy(std::vector<std::byte>(10'000, static_cast<std::byte>(first)));
  return op;
}

void finish_chores(Lab& lab) {
  for (int step = 0; step < 200 && (step == 0 || lab.store->has_chores()); ++step)
    ASSERT_TRUE(lab.store->idle());
}

TEST(Wal, ACommitCostsOneSyncAndLeavesTheDatabaseAlone) {
  Lab lab;
  lab.start();
  ASSERT_TRUE(lab.keep(lab.append({1, 1, 1})));
  const std::uint64_t sqlite_bytes = lab.disk.size(lab.file("events.db-wal"));
  lab.disk.fail_sync_after(20);
  for (std::uint64_t i = 2; i <= 21; ++i)
    ASSERT_TRUE(lab.log(lab.append({1, i, 1}), KeepOrder{slot, false, {std::byte{1}}}));
  EXPECT_EQ(lab.disk.size(lab.file("events.db-wal")), sqlite_bytes);
  EXPECT_FALSE(lab.log(lab.append({1, 22, 1})));
}

TEST(Wal, ALargeBatchIsWrittenOnce) {
  Lab lab;
  lab.options.segments.bytes_max = std::uint64_t{1} << 20;
  lab.start();
  const std::uint64_t before = lab.disk.used();
  for (std::uint64_t i = 1; i <= 900; i += 3) {
    ASSERT_TRUE(lab.log(large_batch(lab, i), large_batch(lab, i + 1), large_batch(lab, i + 2)));
    if (lab.store->has_chores()) finish_chores(lab);
  }
  ASSERT_TRUE(lab.store->checkpoint());
  EXPECT_LT(lab.disk.used() - before, 900 * 10'000 * 11 / 10);
  EXPECT_LT(lab.disk.size(lab.file("events.db")), 900 * 10'000 / 20);
}

TEST(Wal, TheLogRestoresWhatTheDatabaseHasLost) {
  Lab lab;
  lab.start();
  ASSERT_TRUE(lab.store->checkpoint());
  const DurableCursor cursor{"reader", test_topic, 2, publisher(4), "position", 99};
  ASSERT_TRUE(lab.keep(lab.append({1, 1, 6}), lab.append({1, 7, 1}), SaveCursor{slot, cursor}));
  ASSERT_TRUE(lab.log(lab.append({2, 1, 2}), KeepOrder{slot, true, {std::byte{7}}}));
  lab.lose_unsynced_database();

  StoreFacts facts;
  EXPECT_THAT(check_store("/d", lab.disk.vfs(), facts), Each(Field(&Finding::state, Finding::State::ok)));
  EXPECT_EQ(facts.events, 9U);
  lab.start();
  LogReader reader = lab.reader();
  const Read read = read_all(reader);
  EXPECT_THAT(read.pieces, ElementsAre(Piece{1, 1, 6}, Piece{1, 7, 1}, Piece{2, 1, 2}));
  EXPECT_TRUE(read.genuine);
  EXPECT_THAT(reader.logs()->front().cursors, ElementsAre(cursor));
  EXPECT_THAT(*reader.orders(test_log), ElementsAre(ElementsAre(std::byte{7})));
}

TEST(Wal, ARescueTakesTheIntactRecordsThatTheDatabaseLacks) {
  Lab lab;
  lab.start();
  ASSERT_TRUE(lab.log(lab.append({1, 1, 6})));
  ASSERT_TRUE(lab.store->checkpoint());
  for (const Piece piece : {Piece{1, 7, 1}, Piece{2, 1, 1}, Piece{3, 1, 1}})
    ASSERT_TRUE(lab.log(lab.append(piece)));
  lab.lose_unsynced_database();
  const std::string segment = lab.segments().back();
  for (std::uint64_t at = 0; at < lab.disk.size(segment); ++at)
    if (lab.disk.holds(segment, at, content(2, 1, 1))) lab.disk.flip(segment, 8 * at);
  ASSERT_FALSE(lab.open());
  StoreFacts facts;
  EXPECT_THAT(check_store("/d", lab.disk.vfs(), facts), Contains(Field(&Finding::what, "log")));

  lab.options.folder = "/rescued";
  ASSERT_TRUE(lab.open());
  RescueReport report;
  ASSERT_TRUE(rescue("/d", lab.disk.vfs(), *lab.store, report));
  EXPECT_EQ(report.unreadable, 1U);
  LogReader reader = lab.reader();
  EXPECT_THAT(read_all(reader).pieces, ElementsAre(Piece{1, 1, 6}, Piece{1, 7, 1}, Piece{3, 1, 1}));
}

TEST(Wal, AStoreWithoutASegmentThatItUsesIsRefused) {
  Lab lab;
  lab.start();
  for (std::uint64_t i = 1; i <= 9; ++i) {
    ASSERT_TRUE(lab.log(large_batch(lab, i)));
    finish_chores(lab);
  }
  lab.store.reset();
  lab.disk.remove(lab.segments().front());
  const auto opened = lab.open();
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().detail, ::testing::HasSubstr("is missing or has lost its end"));
}

// One topic keeps all its few batches, and the other only its last. The power goes at any time.
TEST(Wal, SegmentsAreFreedAndTheirSurvivorsStayReadable) {
  const TopicId quiet{{3, 3}};
  for_seeds(12, [&](std::uint64_t seed) {
    Lab lab;
    Rng dice{seed};
    lab.options.segments.bytes_max = 60'000;
    lab.options.segments.evacuate_after = {};
    lab.start({.events = 1});
    ASSERT_TRUE(lab.keep(KeepTopic{slot, quiet, {}}));
    std::uint64_t kept = 0;
    for (std::uint64_t i = 1; i <= 120; ++i) {
      ASSERT_TRUE(lab.log(large_batch(lab, i)));
      if (i % 6 == 0) {
        ASSERT_TRUE(lab.log(large_batch(lab, ++kept, quiet)));
      }
      if (dice.chance(0.3)) lab.disk.cut_after(dice.below(40), dice.fork("cut"));
      while (lab.store->has_chores() && lab.store->idle()) {
      }
      lab.disk.heal();
      if (lab.store->fenced()) lab.start({.events = 1});
      if (::testing::Test::HasFatalFailure()) return;
    }
    finish_chores(lab);

    EXPECT_LE(lab.segments().size(), 8U);
    LogReader reader = lab.reader();
    const auto slice = reader.arrived({test_log, quiet}, 0, {.time_max = std::chrono::hours{1}});
    ASSERT_TRUE(slice);
    EXPECT_THAT(slice->faulty, IsEmpty());
    ASSERT_EQ(slice->batches.size(), kept);
    for (const StoredBatch& batch : slice->batches)
      EXPECT_EQ(batch.bytes, std::vector<std::byte>(10'000, static_cast<std::byte>(batch.first.raw())));
  });
}

TEST(Wal, ASegmentStaysWhileAReaderHasAnOlderSnapshot) {
  Lab lab;
  lab.start();
  for (std::uint64_t i = 1; i <= 9; ++i) {
    ASSERT_TRUE(lab.log(large_batch(lab, i)));
    finish_chores(lab);
  }
  const std::string oldest = lab.segments().front();
  Database snapshot = open_to_read("/d", lab.disk.vfs());
  ASSERT_TRUE(snapshot.run("BEGIN; SELECT * FROM store"));
  ASSERT_TRUE(lab.log(KeepTopic{slot, test_topic, {.events = 1}}));
  finish_chores(lab);
  EXPECT_GT(lab.disk.size(oldest), 0U);

  ASSERT_TRUE(snapshot.run("COMMIT"));
  finish_chores(lab);
  EXPECT_EQ(lab.disk.size(oldest), 0U);
}

TEST(Wal, ARollbackDoesNotEndTheHoldOfCursors) {
  Lab lab;
  lab.start({.events = 1, .held = true});
  ASSERT_TRUE(lab.keep(lab.append({1, 1, 1}), lab.append({1, 2, 1})));
  lab.disk.set_capacity(lab.disk.used());
  static_cast<void>(lab.keep(SaveMeta{slot, {1, std::string(400'000, 'c'), {}, {}, 0, "", 0}}));
  lab.disk.heal();
  ASSERT_TRUE(lab.keep(lab.append({1, 3, 1})));
  LogReader reader = lab.reader();
  EXPECT_EQ(read_all(reader).pieces.size(), 3U);
}

}  // namespace
}  // namespace boato
