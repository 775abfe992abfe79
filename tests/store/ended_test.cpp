// SPDX-License-Identifier: Apache-2.0
// The list of ended streams, and the book's cache of streams.
#include "node/store/check.hpp"
#include "node/store/rescue.hpp"
#include "node/store/schema.hpp"
#include "tests/store/lab.hpp"

#include <malloc.h>
#include <sqlite3.h>

// Sanitizers replace the allocator, so mallinfo2() does not see their heap.
// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" [[gnu::weak]] std::size_t __sanitizer_get_current_allocated_bytes();

namespace boato {

namespace {

std::int64_t heap_outside_sqlite() {
  const auto heap = ::mallinfo2();
  const std::size_t bytes = __sanitizer_get_current_allocated_bytes != nullptr
                                ? __sanitizer_get_current_allocated_bytes()
                                : heap.uordblks + heap.hblkhd;
  return static_cast<std::int64_t>(bytes) - sqlite3_memory_used();
}

struct EndedLab : Lab {
  AppendBatch event_of(std::uint64_t stream, std::uint64_t seq) {
    AppendBatch op = append({1, seq});
    op.incarnation = Incarnation{stream};
    return op;
  }
  // Only the write-ahead log has this commit.
  void list_streams(std::uint64_t count) {
    start();
    Persist batch{PersistNumber{++number}, now};
    ListEnded list{slot, test_topic, {}};
    for (std::uint64_t n = 1; n <= count; ++n) {
      batch.ops.emplace_back(event_of(n, 1));
      list.entries.push_back({n, StreamTag{~n}, publisher(1), Incarnation{n}, Seq{1}});
    }
    batch.ops.emplace_back(list);
    ASSERT_TRUE(store->commit(std::span{&batch, 1}, answers));
  }
  // Lets ten seconds pass with so many commits.
  void pass_period(int commits) {
    for (int i = 0; i < commits; ++i) {
      now += Duration{std::chrono::seconds{10}} / commits;
      ASSERT_TRUE(log());
    }
    ASSERT_TRUE(store->idle());
  }
  std::vector<EndedEntry> find(std::uint64_t stream, ListPosition upto = list_position_max) {
    return reader().ended(test_path, {EndedQuery::Purpose::find, upto, {StreamTag{~stream}}})->entries;
  }
  std::string damage() {
    StoreFacts facts;
    static_cast<void>(check_store(options.folder, disk.vfs(), facts));
    return facts.bad > 0 ? "bad rows" : facts.damage;
  }
};

TEST(EndedStreams, AreCheckedWithASmallCache) {
  EndedLab lab;
  lab.list_streams(5000);
  ASSERT_TRUE(lab.store->flush());
  const std::int64_t before = sqlite3_memory_used();
  std::int64_t held = 0;
  StoreFacts facts;
  static_cast<void>(check_store(lab.options.folder, lab.disk.vfs(), facts,
                                [&](std::uint64_t) { held = sqlite3_memory_used() - before; }));
  EXPECT_GT(held, 0);
  EXPECT_LT(held, 1 << 20);
}

TEST(EndedStreams, AreCheckedWithFewRowsInMemory) {
  EndedLab lab;
  lab.list_streams(2000);
  ASSERT_TRUE(lab.store->flush());
  const std::int64_t before = heap_outside_sqlite();
  std::int64_t most = 0;
  StoreFacts facts;
  static_cast<void>(check_store(lab.options.folder, lab.disk.vfs(), facts, [&](std::uint64_t) {
    most = std::max(most, heap_outside_sqlite() - before);
  }));
  EXPECT_EQ(facts.events, 2000U);
  EXPECT_GT(most, 0);
  EXPECT_LT(most, 200'000);  // All rows would take 600 kB.
}

TEST(EndedStreams, LeaveTheCachesOfAQuietStoreOnly) {
  EndedLab lab;
  lab.list_streams(2000);
  ASSERT_TRUE(lab.store->idle());
  const std::int64_t filled = sqlite3_memory_used();

  lab.pass_period(2000);
  EXPECT_EQ(lab.store->book().streams().size(), 2000U);
  EXPECT_GT(sqlite3_memory_used(), filled - 100'000);

  lab.pass_period(100);
  EXPECT_TRUE(lab.store->book().streams().empty());
  EXPECT_LT(sqlite3_memory_used(), filled - 500'000);

  ASSERT_TRUE(lab.keep(lab.event_of(7, 1), lab.event_of(7, 2)));
  EXPECT_EQ(lab.store->counts().duplicates, 1U);
  EXPECT_EQ(lab.find(7).at(0).held, Seq{2});
  EXPECT_EQ(lab.damage(), "");
}

TEST(EndedStreams, AreLeftToTheDatabaseAndCanContinue) {
  EndedLab lab;
  lab.list_streams(2100);
  ASSERT_TRUE(lab.keep(lab.event_of(7, 1), lab.event_of(7, 2)));
  EXPECT_EQ(lab.store->book().streams().size(), 1U);
  EXPECT_EQ(lab.store->counts().duplicates, 1U);
  EXPECT_EQ(lab.find(7).at(0).held, Seq{2});
  EXPECT_TRUE(lab.find(7, 6).empty());
  EXPECT_EQ(lab.damage(), "");

  lab.start();
  EXPECT_LT(lab.store->book().streams().size(), 100U);
  EXPECT_EQ(lab.reader().contents()->at(0).streams.size(), list_page_entries + 1);
  ASSERT_TRUE(lab.keep(DropLog{slot}));
  while (!lab.store->book().logs().empty()) ASSERT_TRUE(lab.store->idle());
  EXPECT_EQ(lab.store->book().store.streams, 0U);
  EXPECT_TRUE(lab.open());
}

TEST(EndedStreams, SurviveAPowerCutAndARescue) {
  EndedLab lab;
  lab.list_streams(3);
  Rng rng{1};
  lab.disk.cut(rng);
  lab.options.folder = "/rescued";
  RescueReport report;
  ASSERT_TRUE(lab.open() && rescue("/d", lab.disk.vfs(), *lab.store, report));
  EXPECT_EQ(lab.find(2).size(), 1U);
  lab.options.folder = "/d";
  ASSERT_TRUE(lab.open());
  EXPECT_EQ(lab.find(2).size(), 1U);
  EXPECT_EQ(open_to_read("/d", lab.disk.vfs()).number("SELECT format FROM store"), 4);
}

TEST(EndedStreams, AnAlteredEntryIsDamage) {
  EndedLab lab;
  lab.list_streams(3);
  lab.store.reset();
  ASSERT_TRUE(open_to_write("/d", lab.disk.vfs()).run("UPDATE ended SET last = 9 WHERE position = 2"));
  EXPECT_THAT(lab.damage(), testing::HasSubstr("ended streams"));
  EXPECT_FALSE(lab.reader().ended(test_path, {}));
}

// The fixture has three listed streams, and one block of an index by number.
TEST(EndedStreams, AreReadFromTheFixtureOfFormat4) {
  LogReader fixture{"tests/store/format4", nullptr};
  const auto list = fixture.ended(test_path, {});
  ASSERT_TRUE(list);
  ASSERT_EQ(list->entries.size(), 3U);
  EXPECT_EQ(list->entries[1].incarnation, Incarnation{2});
  const auto runs = join_blocks(std::array{fixture.numbers(test_path, 7, 1, SIZE_MAX)->at(0).numbers}, 1);
  EXPECT_EQ(runs, (std::vector<NumberedRun>{{7, 1, 1, StreamTag{9}, Seq{1}, 5}}));
}

}  // namespace

}  // namespace boato
