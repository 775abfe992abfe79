// SPDX-License-Identifier: Apache-2.0
// The bookkeeping of comparisons between a repeated batch and the stored events.
#include "overlay/replica/repeat_check.hpp"

#include "overlay/wire/dropped_event.hpp"
#include "tests/replica/lab.hpp"

namespace boato::lab {
namespace {

StreamSpan span_of(std::uint64_t from, std::uint64_t upto) {
  return {peer(2), Incarnation{1}, Seq{from}, Seq{upto}};
}

TEST(RepeatCheck, APartOfARangeIsNotTheWhole) {
  ReplicaLab lab;
  const std::vector<EventRef> known{lab.batch(2, 5, 2).bytes, lab.batch(2, 1, 3).bytes};
  EXPECT_TRUE(contain_all(known, {Seq{2}, Seq{3}}));
  EXPECT_TRUE(contain_all(known, {Seq{5}, Seq{6}}));
  EXPECT_FALSE(contain_all(known, {Seq{3}, Seq{5}}));
  EXPECT_FALSE(contain_all(known, {Seq{6}, Seq{7}}));
}

TEST(RepeatCheck, AnEventThatAnOutboxHasDroppedContradictsNothing) {
  ReplicaLab lab;
  const auto after_a_dropped_event = [&](std::string_view payload) {
    wire::BatchBuilder builder{lab.slabs.take(4096)};
    wire::EventView second;
    second.time_us = 1002;
    second.payload = bytes(payload);
    EXPECT_TRUE(builder.add(wire::dropped_event()) && builder.add(second));
    const NetworkId network{};
    return builder.finish(
        {lab.self.crypto, &lab.secret, &network, &lab.topic, peer(2), Incarnation{1}, Seq{1}, true});
  };
  const auto stored = lab.batch(2, 1, 3);
  const EventRef same = after_a_dropped_event("x"), other = after_a_dropped_event("y");

  EXPECT_FALSE(contradicts(stored.view, wire::view_of(same.bytes())));
  EXPECT_FALSE(contradicts(wire::view_of(same.bytes()), stored.view));
  EXPECT_TRUE(contradicts(stored.view, wire::view_of(other.bytes())));
}

TEST(RepeatCheck, TheAnswerToAnotherReadEndsNoComparison) {
  ReplicaLab lab;
  RepeatCheck check;
  check.add(lab.tag_of_stream(2), lab.batch(2, 3, 2).bytes);
  EXPECT_EQ(check.awaiting(span_of(2, 4)), nullptr);
  ASSERT_NE(check.start_read(), nullptr);
  EXPECT_EQ(check.awaiting(span_of(0, 2)), nullptr);
  EXPECT_NE(check.awaiting(span_of(2, 4)), nullptr);
}

TEST(RepeatCheck, AShortAnswerLeavesTheRestOpen) {
  ReplicaLab lab;
  RepeatCheck check;
  const StreamTag stream = lab.tag_of_stream(2);
  check.add(stream, lab.batch(2, 1, 4).bytes);
  ASSERT_NE(check.start_read(), nullptr);
  check.finish_read(Seq{2});
  EXPECT_TRUE(check.withholds(stream));
  const RepeatCheck::Claim* rest = check.start_read();
  ASSERT_NE(rest, nullptr);
  EXPECT_EQ(rest->open, span_of(2, 4));
  check.finish_read(Seq{4});
  EXPECT_FALSE(check.withholds(stream));
}

}  // namespace
}  // namespace boato::lab
