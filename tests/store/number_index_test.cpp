// SPDX-License-Identifier: Apache-2.0
// The store derives the index by number from the announcements of an order channel.
#include "overlay/order/number_index.hpp"

#include "overlay/order/merged_runs.hpp"
#include "overlay/wire/batch.hpp"
#include "tests/store/lab.hpp"

#include <gtest/gtest.h>

#include <array>

namespace boato {

namespace {

struct NumberIndexLab : Lab {
  // Two publishers alternate. Each announcement has `runs` numbers.
  void announce(std::uint8_t voter, std::uint64_t first_number, std::uint64_t count, std::uint64_t runs = 1) {
    Persist batch{PersistNumber{++number}, now, {}};
    for (std::uint64_t next_number = first_number; count > 0; --count) {
      std::array<std::byte, 256> record{};
      RunWriter writer{record};
      for (std::uint64_t i = 0; i < runs; ++i, ++next_number) ASSERT_TRUE(writer.add(run_of(next_number)));
      wire::BatchBuilder builder{pool.take(512)};
      ASSERT_TRUE(builder.add({.ext = {}, .attributes = {}, .payload = writer.written()}));
      const Seq seq{++announced.at(voter)};
      ByteWriter header{{builder.slab().data(), wire::batch_header_bytes}};
      wire::write_header({wire::BatchKind::flat, 1, publisher(voter), Incarnation{5}, seq, {}, {}, 0, 0, {}},
                         header);
      batch.ops.emplace_back(AppendBatch{slot,
                                         test_topic,
                                         publisher(voter),
                                         Incarnation{5},
                                         seq,
                                         1,
                                         0,
                                         {},
                                         {},
                                         builder.slab().slice(0, builder.end())});
    }
    ASSERT_TRUE(store->commit(std::span{&batch, 1}, answers) && store->checkpoint());
  }
  static NumberedRun run_of(std::uint64_t n) { return {7, n, n, StreamTag{1 + n % 2}, Seq{(n + 1) / 2}, 1}; }
  void do_chores() {
    while (store->idle() && store->has_chores()) {
    }
  }
  // The first and the last number of a page.
  std::pair<std::uint64_t, std::uint64_t> page(std::uint64_t from) {
    LogReader log = reader();
    std::vector<StoredNumbers> blocks;
    auto rows = log.numbers(test_path, 7, from, SIZE_MAX);
    for (NumberTable::Row& row : *rows) {
      const auto lookup = [&](Seq seq) {
        return parse_announcement(
            log.stream({test_topic, row.numbers.announcer, row.incarnation}, test_log, seq)
                ->batches.at(0)
                .bytes);
      };
      row.numbers.retained_from = first_retained(row.announcements, row.floor, lookup).value();
      blocks.push_back(row.numbers);
    }
    const std::vector<NumberedRun> runs = join_blocks(blocks, from);
    for (const NumberedRun& run : runs) EXPECT_EQ(run, run_of(run.number));
    return runs.empty() ? Page{} : Page{runs.front().number, runs.back().number};
  }
  std::int64_t blocks() {
    return open_to_read(options.folder, disk.vfs()).number("SELECT count(*) FROM numbers");
  }
  void expire(std::uint8_t voter, std::uint64_t floor) {
    ASSERT_TRUE(keep(RaiseFloor{slot, test_topic, publisher(voter), Incarnation{5}, Seq{floor}}));
    do_chores();
  }

  using Page = std::pair<std::uint64_t, std::uint64_t>;
  static constexpr Retention channel{.is_order_channel = true};
  std::array<std::uint64_t, 3> announced{};
};
using NumberPage = NumberIndexLab::Page;

TEST(NumberIndex, APageJoinsVotersAndEndsAtAHole) {
  NumberIndexLab lab;
  lab.start({.packs = true, .is_order_channel = true});
  lab.announce(2, 491, 310);
  lab.announce(1, 1, 500);
  lab.announce(1, 802, 299);
  lab.do_chores();
  EXPECT_EQ(lab.page(1), NumberPage(1, 800));
  EXPECT_EQ(lab.page(495), NumberPage(495, 800));
  EXPECT_EQ(lab.page(801), NumberPage());
  lab.announce(1, 1101, 1100);
  lab.do_chores();
  EXPECT_EQ(lab.page(802), NumberPage(802, 2200));
}

TEST(NumberIndex, OnlyAnExpiredAnnouncementMovesTheStart) {
  NumberIndexLab lab;
  lab.start(NumberIndexLab::channel);
  lab.announce(1, 1, 500);
  lab.announce(1, 601, 600);
  lab.do_chores();
  lab.expire(1, 100);
  EXPECT_EQ(lab.page(1), NumberPage(101, 500));
  lab.expire(1, 500);
  EXPECT_EQ(lab.page(1), NumberPage()) << "another replica may have the numbers 501 to 600";
  lab.expire(1, 1050);
  EXPECT_EQ(lab.page(1), NumberPage(1151, 1200));
  EXPECT_EQ(lab.blocks(), 1);
  ASSERT_TRUE(lab.keep(DropLog{slot}));
  lab.do_chores();
  EXPECT_EQ(lab.blocks(), 0);
}

TEST(NumberIndex, ADamagedBlockIsAHole) {
  NumberIndexLab lab;
  lab.start(NumberIndexLab::channel);
  lab.announce(1, 1, 1100, 2);
  lab.do_chores();
  ASSERT_TRUE(
      open_to_write(lab.options.folder, lab.disk.vfs())
          .run("UPDATE numbers SET runs = substr(runs, 1, length(runs) - 1) || 'x' WHERE next > 2100"));
  EXPECT_EQ(lab.page(1), NumberPage(1, 2048));
}

TEST(NumberIndex, IndexingAnOldStoreResumesAfterAPowerCut) {
  for (std::uint64_t calls = 1;; calls *= 2) {
    SCOPED_TRACE(calls);
    NumberIndexLab lab;
    lab.start();
    lab.announce(1, 1, 1100, 5);
    lab.do_chores();
    ASSERT_EQ(lab.page(1), NumberPage());
    ASSERT_TRUE(lab.keep(KeepTopic{slot, test_topic, NumberIndexLab::channel}));
    lab.disk.cut_after(calls, Rng{calls});
    lab.do_chores();
    const bool was_cut = lab.disk.was_cut();
    lab.disk.heal();
    lab.start(NumberIndexLab::channel);
    lab.do_chores();
    EXPECT_EQ(lab.page(1), NumberPage(1, 5500));
    if (!was_cut) break;
  }
}

}  // namespace

}  // namespace boato
