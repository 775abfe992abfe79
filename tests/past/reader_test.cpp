// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/reader.hpp"

#include "tests/past/reader_lab.hpp"

namespace boato {
namespace {

using lab::peer;
using Reading = lab::Reading;

TEST_F(Reading, NothingIsHiddenFromWhoWantsEverything) {
  begin();
  tell({span(9, 0, 9)}, 1);
  const wire::PastGive hides{tag, 5, wire::past_passed, 0, packed({span(9, 0, 4)})};
  EXPECT_FALSE(reader->on(now, from(1), hides, {}, fx));
}

TEST_F(Reading, GoesOnBehindWhatItsPredicateDoesNotTake) {
  where = "$seq = 1";
  begin();
  tell({span(9, 0, 9)}, 1);
  turn();
  give(9, 1, 1);
  end_of_answer(wire::past_passed | wire::past_more, 5, {span(9, 1, 4), span(8, 0, 2)});  // 8 has begun since
  EXPECT_EQ(out(), "9:1-1 ~9:2-4 ~8:1-2");

  // Numbers behind a hole: the hole is asked for, and then what lies behind it once more.
  end_of_answer(wire::past_passed, 7, {span(9, 6, 9)});
  wait();
  ASSERT_TRUE(asked());
  EXPECT_EQ(asked_spans, (std::vector{span(9, 4, 6)}));
}

TEST_F(Reading, HandsOutThePastInTheOrderOfArrivalAndIsLiveOnce) {
  begin();
  tell({span(8, 0, 2), span(9, 0, 4)}, 1);
  turn();
  const auto first = asked();
  ASSERT_TRUE(first);
  EXPECT_EQ(first->place, 1U);
  give(9, 1, 2);
  give(8, 1, 2);
  give(9, 3, 2);
  EXPECT_EQ(out(), "9:1-2 8:1-2 9:3-4 live");
  live(9, 5);
  EXPECT_EQ(out(), "9:5-5");
}

TEST_F(Reading, AnEmptyTopicIsLiveAtOnce) {
  begin();
  tell({});
  EXPECT_EQ(out(), "live");
}

TEST_F(Reading, ThereIsNoSeam) {
  begin();
  tell({span(9, 0, 4)}, 1);
  live(9, 5);  // before its turn
  live(9, 6);
  give(9, 1, 4);
  EXPECT_EQ(out(), "9:1-4 live");
  give(9, 5, 2);  // as one batch, where live ones were two
  live(9, 6);
  live(9, 7);
  EXPECT_EQ(out(), "9:5-6 9:7-7");
}

TEST_F(Reading, AHoleIsAskedForAndNothingPassesIt) {
  begin();
  tell({span(9, 0, 6)}, 1);
  turn();
  out();
  give(9, 1, 2);
  give(9, 4, 3);
  EXPECT_EQ(out(), "9:1-2");
  end_of_answer(0, 10);
  ASSERT_TRUE(asked());
  ASSERT_EQ(asked_spans.size(), 1U);
  EXPECT_EQ(asked_spans[0], span(9, 2, 3));
  give(9, 3, 1);
  give(9, 4, 3);
  EXPECT_EQ(out(), "9:3-3 9:4-6 live");
}

TEST_F(Reading, WhatHasExpiredIsToldAtOnce) {
  begin({PastKind::beginning, 0, {}}, {span(9, 0, 3)});
  tell({span(9, 10, 12)});
  EXPECT_EQ(out(), "x9:4-10");
  turn();
  give(9, 11, 1);
  give(9, 12, 1);
  EXPECT_EQ(out(), "9:11-11 9:12-12 live");
}

TEST_F(Reading, RetentionMayOvertakeIt) {
  begin();
  tell({span(9, 0, 6)});
  turn();
  out();
  give(9, 1, 1);
  end_of_answer(wire::past_more, 0, {span(9, 1, 4)});
  EXPECT_EQ(out(), "9:1-1 x9:2-4");
}

TEST_F(Reading, AsksForNothingWithoutRoomAndLosesNothingByIt) {
  begin();
  tell({span(9, 0, 1)});
  reader->set_room(now, false);
  live(9, 1);
  live(9, 2);
  turn();
  EXPECT_FALSE(asked());
  EXPECT_EQ(out(), "");
  reader->set_room(now, true);
  turn();
  ASSERT_TRUE(asked());
  EXPECT_EQ(asked_spans[0], span(9, 0, 2));
}

TEST_F(Reading, IsNotLiveBeforeAQuorumHasSpoken) {
  set = wire::ReplicaSet{std::array{peer(1), peer(2), peer(3)}};
  begin();
  tell({span(9, 0, 2)});
  turn();
  give(9, 1, 2);
  EXPECT_EQ(out(), "9:1-2");
  tell({span(9, 0, 3)}, 0, 2);  // the other one was away when 3 was stored
  turn();
  give(9, 3, 1);
  EXPECT_EQ(out(), "9:3-3 live");
}

TEST_F(Reading, AReplicaThatLagsDoesNotMoveTheStartNumber) {
  set = wire::ReplicaSet{std::array{peer(1), peer(2), peer(3)}};
  begin({PastKind::number, 5, {}});
  tell({span(8, 2, 2), span(9, 0, 0)});
  tell({span(8, 1, 1), span(9, 4, 4)}, 0, 2);

  EXPECT_EQ(reader->starts(), (std::vector{span(8, 0, 2), span(9, 0, 4)}));
  EXPECT_EQ(out(), "live");
}

TEST_F(Reading, AStartNumberThatALoneReplicaLacksWaitsForTheOthers) {
  set = wire::ReplicaSet{std::array{peer(1), peer(3), peer(4)}};
  begin({PastKind::number, 5, {}});
  tell({span(9, 4, 6)});
  EXPECT_EQ(reader->starts().size(), 1U);

  begin({PastKind::number, 5, {}});
  tell({span(9, 2, 2)});
  now += std::chrono::hours{1};
  turn();
  EXPECT_TRUE(reader->starts().empty());
  link(3);
  tell({span(9, 4, 6)}, 0, 3);
  EXPECT_EQ(reader->starts(), std::vector{span(9, 0, 4)});
}

TEST_F(Reading, AReplicaThatLagsMovesNoOtherStart) {
  set = wire::ReplicaSet{std::array{peer(1), peer(2), peer(3)}};
  for (const auto& [kind, lagging, furthest] :
       {std::tuple{PastKind::now, span(9, 4, 4), span(9, 20, 20)},
        std::tuple{PastKind::time, span(9, 4, 4), span(9, 15, 20)},
        std::tuple{PastKind::events, span(9, 2, 4), span(9, 18, 20)}}) {
    begin({kind, 2, {}});
    tell({lagging});
    turn();
    live(9, 5);
    tell({furthest}, 0, 2);

    EXPECT_EQ(reader->starts(), std::vector{span(9, 0, furthest.from.raw())});
    EXPECT_EQ(out(), kind == PastKind::now ? "live" : "");
  }
}

TEST_F(Reading, TheLastValuesComeFromTheReplicaWithTheMostEvents) {
  set = wire::ReplicaSet{std::array{peer(1), peer(2), peer(3)}};
  for (const std::uint8_t furthest : {std::uint8_t{1}, std::uint8_t{2}}) {
    begin({PastKind::last, 0, {}});
    tell({span(9, 20, 20)}, 0, furthest);
    tell({span(9, 4, 4)}, 0, furthest == 1 ? 2 : 1);
    out();
    turn();

    ASSERT_EQ(fx.sends().size(), 1U);
    EXPECT_EQ(fx.sends().front().link, from(furthest).id);
  }
}

TEST_F(Reading, AStreamThatTheLastValuesDoNotCoverIsReadWhole) {
  set = wire::ReplicaSet{std::array{peer(1), peer(2), peer(3)}};
  begin({PastKind::last, 0, {}});
  tell({span(9, 20, 20)});
  tell({span(8, 1, 1), span(9, 4, 4)}, 0, 2);

  EXPECT_EQ(reader->starts(), std::vector{span(9, 0, 20)});
  EXPECT_EQ(reader->behind(), 1U);
}

TEST_F(Reading, ALateAnswerDoesNotSkipWhatTheReadersPeerHasPublishedMeanwhile) {
  set = wire::ReplicaSet{std::array{peer(1), peer(2), peer(3)}};
  begin({PastKind::now, 0, {}});
  tell({{self.id, self.incarnation, Seq{4}, Seq{4}}});
  tell({{self.id, self.incarnation, Seq{5}, Seq{5}}}, 0, 2);

  EXPECT_EQ(reader->starts().at(0).upto, Seq{4});
}

TEST_F(Reading, AStartWaitsForAQuorumWhetherTheOthersAreSilentOrUnreachable) {
  for (const std::uint8_t other : {std::uint8_t{2}, std::uint8_t{3}}) {
    set = wire::ReplicaSet{std::array{peer(1), peer(other), peer(4)}};
    begin({PastKind::events, 2, {}});
    tell({span(9, 2, 4)});
    now += std::chrono::hours{1};
    turn();
    EXPECT_TRUE(reader->starts().empty());
    if (other == 3) link(3);
    tell({span(9, 6, 8)}, 0, other);
    EXPECT_EQ(reader->starts(), std::vector{span(9, 0, 6)});
  }
}

TEST_F(Reading, AReplicaThatReturnsDoesNotMoveTheStartOfAQuorum) {
  set = wire::ReplicaSet{std::array{peer(1), peer(2), peer(3)}};
  begin({PastKind::last, 0, {}});
  tell({span(9, 4, 4)});
  tell({span(9, 4, 4)}, 0, 2);
  link(3);
  tell({span(8, 2, 2), span(9, 4, 4)}, 0, 3);
  EXPECT_EQ(reader->behind(), 2U);
}

TEST_F(Reading, NoWaitMakesAnOlderStreamPartOfAReadFromNow) {
  ASSERT_TRUE(streams.start_at(now, tag_of_stream(9), Seq{3}));
  begin({PastKind::now, 0, {}});
  tell({});
  now += std::chrono::hours{1};
  turn();
  EXPECT_TRUE(fx.drops().empty());
  out();
  live(9, 4);
  EXPECT_EQ(out(), "9:4-4");
}

TEST_F(Reading, OtherReplicasAreAskedAnew) {
  begin();
  tell({span(9, 0, 2)}, 1);
  turn();
  give(9, 1, 1);
  set = wire::ReplicaSet{std::array{peer(1), peer(2), peer(3)}};  // an older founding of the topic came
  reader->ask_anew(now);
  give(9, 2, 1);
  EXPECT_EQ(out(), "9:1-1 9:2-2");
  turn();
  tell({span(9, 0, 2)}, 1);
  EXPECT_EQ(out(), "");
  tell({span(8, 0, 1), span(9, 0, 3)}, 1, 2);
  turn();
  give(8, 1, 1);
  give(9, 3, 1);
  EXPECT_EQ(out(), "8:1-1 9:3-3 live");
}

TEST_F(Reading, ALateAnswerDoesNotSkipAStreamThatBeganAfterTheReader) {
  begin({PastKind::events, 0, {}});
  tell({span(9, 2, 2)});
  EXPECT_EQ(out(), "live");
  set = wire::ReplicaSet{std::array{peer(1), peer(2), peer(3)}};
  reader->ask_anew(now);
  tell({span(8, 1, 1), span(9, 2, 2)}, 0, 2);
  turn();
  give(8, 1, 1);
  EXPECT_EQ(out(), "8:1-1");
}

TEST_F(Reading, WhatNobodyHasIsLostAfterAWhile) {
  begin();
  tell({span(9, 0, 3)}, 1);
  turn();
  give(9, 3, 1);
  end_of_answer();
  out();
  const Time until = now + config.give_up_after + std::chrono::seconds{5};
  std::string said;
  while (now < until && said.empty()) {
    wait();
    if (asked()) {
      give(9, 3, 1);
      end_of_answer();
    }
    said = out();
  }
  EXPECT_EQ(said, "lost 9:1-2 9:3-3 live");
}

TEST_F(Reading, NoWaitTurnsAHoleIntoAGap) {
  replicas_deny = false;
  begin();
  tell({span(9, 0, 3)}, 1);
  turn();
  for (const Time until = now + std::chrono::hours{1}; now < until; wait()) {
    if (!asked()) continue;
    give(9, 3, 1);
    end_of_answer();
  }
  EXPECT_EQ(out().find("9:"), std::string::npos);
}

TEST_F(Reading, AHoleThatNoReplicaCanFillDelaysTheEndOnlyBriefly) {
  begin();
  tell({span(9, 0, 3)}, 1);
  turn();
  give(9, 3, 1);
  end_of_answer();
  out();
  const Time until = now + 3 * config.again_after;
  std::string said;
  while (now < until && said.empty()) {
    wait();
    if (asked() && asked_spans.front().upto == Seq{2}) end_of_answer(wire::past_absent);
    said = out();
  }
  EXPECT_EQ(said, "lost 9:1-2");
}

TEST_F(Reading, AStreamThatNoReplicaHasDelaysTheEndOnlyBriefly) {
  ASSERT_TRUE(streams.start_at(now, tag_of_stream(9), Seq{3}));
  begin();
  tell({});
  EXPECT_EQ(out(), "");
  now += 2 * config.again_after;
  turn();
  EXPECT_EQ(out(), "live");
}

TEST_F(Reading, FromNowOnThereIsNoPast) {
  Fresh fresh;
  const auto place = streams.find_or_add(now, {peer(9), Incarnation{1}});
  streams.account(now, place.index, {Seq{1}, Seq{5}}, fresh);
  begin({PastKind::now, 0, {}});
  tell({span(9, 4, 4)});  // this replica has not got 5 yet
  EXPECT_EQ(out(), "live");
  live(9, 6);
  EXPECT_EQ(out(), "9:6-6");
}

TEST_F(Reading, MalformedAnswersAreRefused) {
  begin();
  const std::array<std::byte, 10> noise{};
  EXPECT_FALSE(reader->on(now, from(1), wire::PastTell{tag, 5, 0, false, noise}, fx));
  const EventRef junk = slabs.copy(noise);
  EXPECT_FALSE(reader->on(now, from(1), wire::PastGive{tag, 5, 0, 0, {}}, junk, fx));
}

TEST_F(Reading, AnotherReplicaHasToShowTheSignature) {
  set = wire::ReplicaSet{std::array{peer(2)}};
  begin();
  tell({span(9, 0, 1)}, 0, 2);
  EXPECT_FALSE(reader->on(now, from(2), wire::PastGive{tag, 5, 0, 0, {}}, batch(9, 1).bytes, fx));
  EXPECT_EQ(out(), "");
}

}  // namespace
}  // namespace boato
