// SPDX-License-Identifier: Apache-2.0
#include "overlay/order/numbered_run.hpp"

#include "overlay/order/merged_runs.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <vector>

namespace boato {
namespace {

using testing::ElementsAre;

NumberedRun run(std::uint64_t number, std::uint64_t first, std::uint32_t count, std::uint64_t lsn = 5) {
  return {2, lsn, number, StreamTag{0xabcdef0123456789}, Seq{first}, count};
}

std::vector<NumberedRun> read(Bytes bytes) {
  std::vector<NumberedRun> out;
  RunReader reader{bytes};
  for (NumberedRun each; reader.next(each);) out.push_back(each);
  return out;
}

TEST(Runs, ComeBackAsTheyWereWritten) {
  std::array<std::byte, 256> room;
  RunWriter writer{room};

  ASSERT_TRUE(writer.add(run(10, 3, 2)));
  ASSERT_TRUE(writer.add(run(12, 900, 4096, 7)));

  EXPECT_TRUE(well_formed_runs(writer.written()));
  EXPECT_THAT(read(writer.written()), ElementsAre(run(10, 3, 2), run(12, 900, 4096, 7)));
}

TEST(Runs, FollowEachOther) {
  std::array<std::byte, 256> room;
  RunWriter writer{room};
  ASSERT_TRUE(writer.add(run(10, 3, 2)));

  EXPECT_FALSE(writer.add(run(13, 5, 1)));
  NumberedRun other = run(12, 5, 1);
  other.generation = 3;
  EXPECT_FALSE(writer.add(other));

  EXPECT_THAT(read(writer.written()), ElementsAre(run(10, 3, 2)));
}

TEST(Runs, TellWhatHasNoNumberWhereItsPlaceWas) {
  std::array<std::byte, 256> room;
  RunWriter writer{room};
  Ring<NumberedRun> known;

  ASSERT_TRUE(writer.add(run(10, 3, 2)));
  ASSERT_TRUE(writer.add(run(12, 5, 0, 6)));
  ASSERT_TRUE(writer.add(run(12, 6, 1, 7)));

  const auto read_back = read(writer.written());
  EXPECT_THAT(read_back, ElementsAre(run(10, 3, 2), run(12, 5, 0, 6), run(12, 6, 1, 7)));
  for (const NumberedRun& each : read_back) place_run(known, each);
  EXPECT_EQ(known.size(), 2U);
}

TEST(Runs, EndWhereTheRoomDoes) {
  std::array<std::byte, 100> room;
  RunWriter writer{room};
  std::uint64_t number = 1;

  while (writer.add(run(number, number, 1))) ++number;

  EXPECT_GT(number, 2U);
  EXPECT_EQ(read(writer.written()).size(), number - 1);
}

TEST(Runs, OfStrangersAreRefused) {
  std::array<std::byte, 256> room;
  RunWriter writer{room};
  ASSERT_TRUE(writer.add(run(10, 3, 2)));
  ASSERT_TRUE(writer.add(run(12, 5, 2)));
  std::vector<std::byte> good{writer.written().begin(), writer.written().end()};

  EXPECT_FALSE(well_formed_runs({}));
  for (std::size_t cut = 1; cut < good.size(); ++cut) {
    const bool whole_runs = read(Bytes{good}.first(cut)).size() == 1 && cut == 3 + 11;
    EXPECT_EQ(well_formed_runs(Bytes{good}.first(cut)), whole_runs) << cut;
  }
  std::array<std::byte, 64> forged{};
  ByteWriter out{forged};
  out.varint(1);
  out.varint(0);  // there is no number 0
  out.varint(1);
  out.be(std::uint64_t{7});
  out.varint(1);
  out.varint(1);
  out.varint(0);
  EXPECT_FALSE(well_formed_runs(out.written()));
}

TEST(MergedRuns, JoinOnlyNeighboursOfOneStreamAndGeneration) {
  const StreamTag a{1}, own{2};
  const NumberedRun first{1, 1, 1, a, Seq{1}, 2}, second{1, 2, 3, a, Seq{3}, 1};
  const std::vector<NumberedRun> apart{{1, 3, 4, a, Seq{4}, 0},   {1, 4, 4, a, Seq{5}, 1},
                                       {1, 5, 5, own, Seq{1}, 1}, {1, 6, 6, own, Seq{2}, 1},
                                       {1, 9, 9, a, Seq{6}, 1},   {2, 1, 10, a, Seq{7}, 1}};
  std::vector<NumberedRun> runs = apart, expected = apart;
  runs.insert(runs.end(), {second, first, second});
  expected.insert(expected.begin(), NumberedRun{1, 1, 1, a, Seq{1}, 3});

  std::vector<std::byte> body = merge_runs(runs, own);
  EXPECT_EQ(read_merged_runs(body), expected);
  body.pop_back();
  EXPECT_EQ(read_merged_runs(body), std::nullopt);
}

}  // namespace
}  // namespace boato
