// SPDX-License-Identifier: Apache-2.0
// Packed rows take less space, and read like the rows that they replace.
#include "node/store/rescue.hpp"
#include "node/store/schema.hpp"
#include "overlay/wire/batch.hpp"
#include "tests/store/lab.hpp"

#include <functional>
#include <numeric>

namespace boato {

namespace {

constexpr std::uint64_t packing_events = 1100;

std::vector<std::uint64_t> numbers_from(std::uint64_t first, std::uint64_t last = packing_events) {
  std::vector<std::uint64_t> numbers(last - first + 1);
  std::iota(numbers.begin(), numbers.end(), first);
  return numbers;
}

struct PackingLab : Lab {
  // The store checks no signature.
  AppendBatch single(std::uint64_t seq, std::string_view prefix = "event ") {
    const std::string payload = std::string{prefix} + std::to_string(seq);
    wire::BatchBuilder builder{pool.take(256)};
    EXPECT_TRUE(builder.add({.time_us = seq, .ext = {}, .attributes = {}, .payload = bytes(payload)}));
    ByteWriter header{{builder.slab().data(), wire::batch_header_bytes}};
    wire::write_header({wire::BatchKind::flat, 1, publisher(1), Incarnation{5}, Seq{seq}, {}, {}, 0, 0, {}},
                       header);
    return {slot,         test_topic,
            publisher(1), Incarnation{5},
            Seq{seq},     1,
            seq,          {},
            {},           builder.slab().slice(0, builder.end())};
  }
  void fill(const std::function<void(AppendBatch&)>& change = {}, Retention limits = {.packs = true}) {
    start(limits);
    Persist batch{PersistNumber{++number}, now, {}};
    for (const std::uint64_t seq : numbers_from(1)) {
      AppendBatch op = single(seq);
      if (change) change(op);
      batch.ops.emplace_back(std::move(op));
    }
    ASSERT_TRUE(store->commit(std::span{&batch, 1}, answers) && store->checkpoint());
  }
  std::vector<std::uint64_t> numbers_of(const LogReader::Answer<Slice>& slice) {
    std::vector<std::uint64_t> numbers;
    for (const StoredBatch& batch : slice->batches) {
      EXPECT_EQ(text(batch.bytes), text(single(batch.first.raw()).bytes.bytes()));
      numbers.push_back(batch.first.raw());
    }
    return numbers;
  }
  std::vector<std::uint64_t> arrived(RowId from = 0) {
    return numbers_of(reader().arrived(test_path, from, everything));
  }
  std::int64_t query(const char* sql) { return open_to_read(options.folder, disk.vfs()).number(sql); }
  void spoil(RowId at) {
    ASSERT_TRUE(open_to_write(options.folder, disk.vfs())
                    .run(("UPDATE events SET bytes = substr(bytes, 1, length(bytes) - 1) || 'x' WHERE at = " +
                          std::to_string(at))
                             .c_str()));
  }

  static constexpr SliceLimits everything{.rows_max = 2 * packing_events, .time_max = std::chrono::hours{1}};
};

TEST(Packing, ReadersGetTheSameBatchesFromFewerBytes) {
  PackingLab lab;
  lab.fill();
  EXPECT_EQ(lab.query("SELECT format FROM store"), 2);
  ASSERT_TRUE(lab.store->idle() && lab.open());
  EXPECT_EQ(lab.query("SELECT format FROM store"), 3);
  EXPECT_EQ(lab.query("SELECT count(*) FROM events WHERE count = 256 AND 4 * length(bytes) < size"), 3);
  EXPECT_EQ(lab.arrived(), numbers_from(1));
  EXPECT_EQ(lab.arrived(300), numbers_from(257));

  const StreamName stream{test_topic, publisher(1), Incarnation{5}};
  SliceLimits limits = PackingLab::everything;
  limits.upto = Seq{600};
  EXPECT_EQ(lab.numbers_of(lab.reader().stream(stream, test_log, Seq{250}, limits)), numbers_from(250, 600));
  limits.rows_max = 10;
  const auto page = lab.reader().stream(stream, test_log, Seq{250}, limits);
  EXPECT_EQ(lab.numbers_of(page), numbers_from(250, 259));
  EXPECT_EQ(page->next, 260U);
  EXPECT_FALSE(page->end);
}

TEST(Packing, ACatchUpWritesPackedRowsAtOnce) {
  PackingLab lab;
  lab.fill();
  ASSERT_TRUE(lab.store->idle());
  Persist batch{PersistNumber{++lab.number}, lab.now, {}};
  for (const std::uint64_t seq : numbers_from(1101, 1400)) batch.ops.emplace_back(lab.single(seq));
  batch.ops.emplace_back(lab.single(1200, "other "));
  ASSERT_TRUE(lab.store->commit(std::span{&batch, 1}, lab.answers));
  EXPECT_EQ(lab.answers.back().refused, (std::vector<RefusedOp>{{300, Refusal::conflict}}));
  ASSERT_TRUE(lab.open());
  EXPECT_EQ(lab.query("SELECT count(*) FROM events WHERE first > 1100"), 2);
  EXPECT_EQ(lab.arrived(), numbers_from(1, 1400));
}

TEST(Packing, ARepeatedBatchIsNoConflict) {
  PackingLab lab;
  lab.fill();
  ASSERT_TRUE(lab.store->idle() && lab.keep(lab.single(256), lab.single(257)));
  EXPECT_TRUE(lab.refusals().empty());
  ASSERT_TRUE(lab.keep(lab.single(300, "other ")));
  EXPECT_EQ(lab.refusals(), std::vector{Refusal::conflict});
}

TEST(Packing, LastValuesTimesToLiveAndDamageKeepTheirRows) {
  PackingLab lab;
  lab.fill([](AppendBatch& op) {
    if (op.first == Seq{100}) op.keys = {{0, "key"}};
    if (op.first == Seq{200}) op.ttl = std::chrono::hours{1};
  });
  lab.spoil(300);
  ASSERT_TRUE(lab.store->idle());
  EXPECT_EQ(lab.query("SELECT count(*) FROM events WHERE at IN (100, 200, 300) AND count = 1"), 3);
  EXPECT_EQ(lab.query("SELECT count(*) FROM events WHERE at <= 300"), 6);
  EXPECT_EQ(lab.arrived().size(), packing_events - 1);
}

TEST(Packing, ARowStaysSmallAgainstTheRetention) {
  PackingLab lab;
  lab.fill({}, {.events = 1280, .packs = true});
  ASSERT_TRUE(lab.store->idle());
  EXPECT_EQ(lab.query("SELECT max(count) FROM events"), 20);
  ASSERT_TRUE(lab.keep(KeepTopic{slot, test_topic, {.events = 1000}}) && lab.open());
  EXPECT_EQ(lab.arrived(), numbers_from(101));
}

TEST(Packing, SingleBatchesRepairARowInItsPlace) {
  PackingLab lab;
  lab.fill();
  ASSERT_TRUE(lab.store->idle());
  lab.spoil(512);
  lab.store->quarantine(std::array{RowId{512}});
  ASSERT_EQ(lab.arrived().size(), packing_events - 256);
  for (const std::uint64_t seq : numbers_from(257, 512)) ASSERT_TRUE(lab.log(lab.single(seq)));
  ASSERT_TRUE(lab.open());
  EXPECT_EQ(lab.arrived(), numbers_from(1));
  EXPECT_EQ(lab.query("SELECT count(*) FROM faults"), 0);
}

TEST(Packing, APowerCutLosesNothingInTheStoreOrItsRescue) {
  for (std::uint64_t calls = 1;; calls += 1 + calls / 4) {
    SCOPED_TRACE(calls);
    PackingLab lab;
    lab.fill();
    lab.disk.cut_after(calls, Rng{calls});
    lab.store->idle();
    const bool was_cut = lab.disk.was_cut();
    lab.disk.heal();
    lab.options.folder = "/rescued";
    RescueReport report;
    ASSERT_TRUE(lab.open() && rescue("/d", lab.disk.vfs(), *lab.store, report));
    EXPECT_EQ(report.refused, 0U);
    EXPECT_EQ(lab.arrived(), numbers_from(1));
    lab.options.folder = "/d";
    ASSERT_TRUE(lab.open());
    EXPECT_EQ(lab.arrived(), numbers_from(1));
    if (!was_cut) break;
  }
}

// The fixture is the database of the first test.
TEST(Packing, ReadsTheFixtureOfFormat3) {
  PackingLab lab;
  EXPECT_EQ(
      lab.numbers_of(LogReader{"tests/store/format3", nullptr}.arrived(test_path, 0, PackingLab::everything)),
      numbers_from(1));
}

}  // namespace

}  // namespace boato
