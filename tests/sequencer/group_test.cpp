// SPDX-License-Identifier: Apache-2.0
// Groups of events in the voters' log: they are numbered whole, and once for each producer's sequence.
#include "overlay/sequencer/entry_codec.hpp"
#include "overlay/sequencer/order_log.hpp"

#include <gtest/gtest.h>

namespace boato {
namespace {

class EventGroups : public testing::Test {
 protected:
  EventGroups() { log.append({.kind = EntryKind::found, .epoch = epoch, .seats = {1, 1, {Seat{}}}}); }

  static StreamKey stream(std::uint8_t publisher) { return {PeerId{{publisher}}, Incarnation{7}}; }

  // Returns how many numbers the group gets.
  std::uint64_t offer(OrderLog& into, std::uint8_t publisher, wire::ProducerMark mark,
                      std::uint32_t count = 3) const {
    const std::uint64_t before = into.number_at(into.tail() + 1);
    const Seq first = next(into.numbered(stream(publisher)));
    const wire::Condition condition{first, 0, {count, mark}};
    into.hold(stream(publisher), Seq{1}, Seq{first.raw() + count - 1}, {&condition, 1});
    into.number_pending(epoch, 100, 2);
    into.check_invariants();
    return into.number_at(into.tail() + 1) - before;
  }

  const OrderEpoch epoch{1, 0, Incarnation{1}};
  OrderLog log{100, 16};
};

TEST_F(EventGroups, AGroupWaitsUntilItIsWholeAndHoldsUpNoOtherStream) {
  const wire::Condition condition{Seq{2}, 0, {10}};
  log.hold(stream(1), Seq{1}, Seq{5}, {&condition, 1});
  log.hold(stream(2), Seq{1}, Seq{1});
  log.number_pending(epoch, 100, 4);
  EXPECT_EQ(log.numbered(stream(1)), Seq{1});
  EXPECT_EQ(log.numbered(stream(2)), Seq{1});
  EXPECT_FALSE(log.pending());

  log.hold(stream(1), Seq{1}, Seq{11});
  log.number_pending(epoch, 100, 4);

  EXPECT_EQ(log.entry(log.tail()).count, 10U);
  log.check_invariants();
}

TEST_F(EventGroups, ASequenceIsCommittedOnceWhoeverPublishesIt) {
  EXPECT_EQ(offer(log, 1, {9, 0, 5}), 3U);
  EXPECT_EQ(offer(log, 2, {9, 0, 5}), 0U);
  EXPECT_EQ(offer(log, 2, {9, 0, 4}), 0U);
  EXPECT_EQ(offer(log, 2, {8, 0, 5}), 3U);
  EXPECT_EQ(offer(log, 2, {9, 1, 0}), 3U);
  EXPECT_EQ(offer(log, 1, {9, 0, 6}), 0U);
}

TEST_F(EventGroups, ACutGroupIsJudgedAgain) {
  ASSERT_EQ(offer(log, 1, {9, 0, 5}), 3U);
  log.cut(log.tail());
  log.number_pending(epoch, 100, 2);
  EXPECT_EQ(log.number_at(log.tail() + 1), 4U);
  EXPECT_EQ(log.entry(log.tail()).group, (wire::EventGroup{3, {9, 0, 5}}));
}

TEST_F(EventGroups, AVoterThatBeginsWithASnapshotAgrees) {
  ASSERT_EQ(offer(log, 1, {9, 0, 5}), 3U);
  const std::uint64_t snapshot = log.tail();
  log.commit(snapshot);
  ASSERT_EQ(offer(log, 1, {9, 0, 6}), 3U);
  ASSERT_EQ(offer(log, 2, {9, 0, 6}), 0U);
  EntryWriter writer;
  for (std::uint64_t lsn = snapshot + 1; lsn <= log.tail(); ++lsn) writer.add(log.entry(lsn));
  EntryReader reader;
  ASSERT_TRUE(reader.read(writer.bytes()));
  OrderLog late{100, 16};

  ASSERT_TRUE(late.install(read_state(pack_state(log.state(snapshot))).value_or(LogState{})));
  ASSERT_EQ(late.take(snapshot, log.chain_at(snapshot), reader.entries()), OrderLog::Taken::all);

  EXPECT_EQ(late.number_at(late.tail() + 1), 7U);
  EXPECT_EQ(late.chain_at(late.tail()), log.chain_at(log.tail()));
  EXPECT_EQ(offer(late, 3, {9, 0, 5}), 0U);
}

TEST(ProducerTable, ForgetsTheLongestSilentProducerAndUndoesThat) {
  ProducerTable table;
  const std::uint64_t full = ProducerTable::rows_max;
  for (std::uint64_t id = 1; id <= full; ++id) ASSERT_TRUE(table.admit(id, {id, 0, 1}));
  const auto before = table.rows_at(full);

  EXPECT_TRUE(table.admit(full + 1, {full + 1, 0, 1}));
  EXPECT_FALSE(table.admit(full + 2, {2, 0, 1}));
  EXPECT_TRUE(table.admit(full + 2, {1, 0, 1}));

  EXPECT_EQ(table.rows_at(full), before);
  table.cut(full + 1);
  EXPECT_FALSE(table.admit(full + 1, {1, 0, 1}));
}

}  // namespace
}  // namespace boato
