// SPDX-License-Identifier: Apache-2.0
// Delivery by number, with two publishers: a's and b's events come as payload, their numbers as runs.
#include "overlay/order/total.hpp"

#include "tests/wire/batches.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

namespace boato {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

struct TotalLab {
  explicit TotalLab(std::uint64_t begin = 1, std::size_t budget_bytes = std::size_t{1} << 20)
      : budget{budget_bytes, 0} {
    for (const TestPublisher* who : {&a, &b})
      static_cast<void>(streams.find_or_add(now, {who->id, who->incarnation}));
    if (begin > 0) order.begin(begin);
  }

  SlabPool pool;
  EventCache cache{EventCacheConfig{}};
  TestPublisher a{1}, b{2};
  StreamSet streams{StreamSetConfig{}, test_topic(), toy_crypto()};
  HoldBudget budget;
  Time now{std::chrono::seconds{1}};
  Effects fx;
  TotalOrder order{TotalConfig{}, Outlet{TopicTag{1}, Order::total}, budget, streams};

  [[nodiscard]] StreamIndex index(const TestPublisher& who) const { return *streams.find(tag(who)); }
  [[nodiscard]] static StreamTag tag(const TestPublisher& who) {
    return wire::stream_tag(toy_crypto(), test_topic(), who.id, who.incarnation);
  }
  // Payload as peers take it: accounted, cached and held.
  void payload(const TestPublisher& who, std::uint64_t first, std::size_t count = 1) {
    const EventRef bytes = make_batch(pool, who, first, count);
    const wire::BatchView view = parse(bytes);
    Fresh fresh;
    streams.account(now, index(who), {view.first, view.last()}, fresh);
    static_cast<void>(cache.put(now, {TopicSlot{0}, index(who), Trust::verified, 3}, view, bytes, fx));
    order.on_batch({index(who), &view, &bytes, 3}, fresh.ranges(), fx);
    drain();
  }
  void number(const TestPublisher& who, std::uint64_t number, std::uint64_t first, std::uint32_t count = 1,
              std::uint64_t generation = 1) {
    order.on_run({generation, 1, number, tag(who), Seq{first}, count}, fx);
    drain();
  }
  void lost(const TestPublisher& who, std::uint64_t first, std::uint64_t last) {
    streams.skip(now, index(who), Seq{last});
    order.on_gap(index(who), {Seq{first}, Seq{last}}, GapReason::lost);
    drain();
  }
  void pass(Duration span) {
    now += span;
    order.on_deadline(now, fx);
    drain();
  }
  void drain() {
    order.drain(now, {TopicSlot{0}, cache}, fx);
    order.check_invariants();
  }
  // "7:a3" = event 3 of a, with number 7.
  std::vector<std::string> take() {
    fx.drain(*this);
    return std::exchange(out, {});
  }

  void on_deliver(Delivery&& d) {
    const wire::BatchView view = parse(d.batch);
    for (std::uint16_t i = 0; i < d.count; ++i)
      out.push_back(std::to_string(d.number + i) + ":" + (view.publisher == a.id ? "a" : "b") +
                    std::to_string(view.first.raw() + d.index + i));
  }
  void on_gap(const GapNotice& g) {
    EXPECT_TRUE(g.by_number);
    out.push_back("gap " + std::to_string(g.first.raw()) + "-" + std::to_string(g.last.raw()));
  }
  void on_note(const Note&) {}
  void on_drop(const Drop&) {}
  void on_send(LinkId, Flow, Bytes, EventRef) {}
  void on_notice(TopicNotice&& notice) {
    if (notice.kind == TopicNotice::Kind::absent) ++period_gaps;
  }
  void on_taken(const TakenNotice&) {}
  void on_dial(const DialWish&) {}
  void on_close(LinkId, CloseReason) {}
  std::vector<std::string> out;
  unsigned period_gaps = 0;
};

TEST(Total, HandsOutByNumberWhateverComesFirst) {
  TotalLab lab;

  lab.payload(lab.b, 1);
  lab.number(lab.b, 2, 1);
  lab.payload(lab.a, 1, 2);
  EXPECT_THAT(lab.take(), IsEmpty());
  lab.number(lab.a, 3, 2);
  lab.number(lab.a, 1, 1);

  EXPECT_THAT(lab.take(), ElementsAre("1:a1", "2:b1", "3:a2"));
}

TEST(Total, WaitsForPayloadThatIsNumbered) {
  TotalLab lab;
  lab.number(lab.a, 1, 1, 3);
  lab.number(lab.b, 4, 1);
  lab.payload(lab.b, 1);
  lab.payload(lab.a, 1);
  lab.payload(lab.a, 3);

  EXPECT_THAT(lab.take(), ElementsAre("1:a1"));
  EXPECT_EQ(lab.order.waits_for(), "payload");
  lab.payload(lab.a, 2);

  EXPECT_THAT(lab.take(), ElementsAre("2:a2", "3:a3", "4:b1"));
  EXPECT_EQ(lab.order.held().events, 0U);
}

TEST(Total, LetsGoWhatIsRefusedWhenItsPlaceComes) {
  TotalLab lab;
  lab.payload(lab.a, 1, 2);
  lab.payload(lab.b, 1, 2);

  lab.number(lab.b, 2, 1, 0);  // behind a1, which has no number yet
  EXPECT_EQ(lab.order.held().events, 4U);
  lab.number(lab.a, 1, 1);

  EXPECT_THAT(lab.take(), ElementsAre("1:a1"));
  EXPECT_EQ(lab.order.held().events, 2U);
  lab.number(lab.b, 2, 2);
  EXPECT_THAT(lab.take(), ElementsAre("2:b2"));
}

TEST(Total, LetsGoWhatWasRefusedBeforeItCame) {
  TotalLab lab;
  lab.number(lab.b, 1, 1, 0);

  lab.payload(lab.b, 1);

  EXPECT_THAT(lab.take(), IsEmpty());
  EXPECT_EQ(lab.order.held().events, 0U);
}

TEST(Total, SaysWhatIsWaitedFor) {
  TotalLab lab;
  std::vector<Waiting> waiting;
  lab.payload(lab.b, 1, 2);
  lab.order.explain(waiting);
  ASSERT_EQ(waiting.size(), 1U);
  EXPECT_EQ(waiting[0].what, WaitsFor::number);
  EXPECT_EQ(waiting[0].range, (SeqRange{Seq{1}, Seq{2}}));

  lab.number(lab.a, 1, 1);
  lab.number(lab.b, 2, 1);
  waiting.clear();
  lab.order.explain(waiting);

  ASSERT_EQ(waiting.size(), 1U);
  EXPECT_EQ(waiting[0].what, WaitsFor::payload);
  EXPECT_EQ(waiting[0].of, TotalLab::tag(lab.a));
  EXPECT_EQ(waiting[0].awaited, Seq{1});
  EXPECT_EQ(waiting[0].number, 1U);
}

TEST(Total, TakesWhatASecondHolderRepeatsOnce) {
  TotalLab lab;
  lab.payload(lab.a, 1, 6);
  lab.number(lab.a, 1, 1, 2);
  lab.number(lab.a, 4, 4, 2);

  lab.number(lab.a, 1, 1, 6);

  EXPECT_THAT(lab.take(), ElementsAre("1:a1", "2:a2", "3:a3", "4:a4", "5:a5", "6:a6"));
  lab.number(lab.a, 2, 2, 3);
  EXPECT_THAT(lab.take(), IsEmpty());
}

TEST(Total, StatesAGapAtItsNumbers) {
  TotalLab lab;
  lab.number(lab.a, 1, 1, 4);
  lab.payload(lab.a, 1);
  lab.payload(lab.a, 4);

  lab.lost(lab.a, 2, 3);

  EXPECT_THAT(lab.take(), ElementsAre("1:a1", "gap 2-3", "4:a4"));
}

TEST(Total, LeavesOutWhatIsFromBeforeItsStart) {
  TotalLab lab{0};
  lab.order.start_at(lab.index(lab.a), Seq{2});
  lab.number(lab.b, 7, 1);
  lab.number(lab.a, 8, 2, 2);
  lab.payload(lab.a, 3);
  lab.payload(lab.b, 1);
  EXPECT_THAT(lab.take(), IsEmpty());

  lab.order.begin(8);
  lab.drain();

  EXPECT_THAT(lab.take(), ElementsAre("9:a3"));
}

TEST(Total, SkipsNoNumberAfterItsFirstDelivery) {
  TotalLab lab{0};
  lab.payload(lab.a, 1);
  lab.order.start_at(lab.index(lab.a), Seq{1});
  lab.order.begin(3);
  lab.payload(lab.b, 1, 2);

  lab.number(lab.b, 3, 1);
  lab.number(lab.a, 4, 1);
  lab.number(lab.b, 5, 2);

  EXPECT_THAT(lab.take(), ElementsAre("3:b1", "4:a1", "5:b2"));
}

TEST(Total, PassesOverWhatNeverGetsANumber) {
  TotalLab lab;
  lab.payload(lab.a, 1, 3);

  lab.number(lab.a, 1, 3);

  EXPECT_THAT(lab.take(), ElementsAre("1:a3"));
  EXPECT_EQ(lab.order.held().events, 0U);
}

TEST(Total, GivesUpANumberThatNobodyNames) {
  TotalLab lab;
  lab.payload(lab.a, 1, 2);
  lab.number(lab.a, 1, 1);
  lab.number(lab.a, 3, 2);
  EXPECT_THAT(lab.take(), ElementsAre("1:a1"));
  EXPECT_EQ(lab.order.waits_for(), "number");

  lab.pass(TotalConfig{}.hole_wait - Duration{1});
  EXPECT_THAT(lab.take(), IsEmpty());
  lab.pass(Duration{1});

  EXPECT_THAT(lab.take(), ElementsAre("gap 2-2", "3:a2"));
}

TEST(Total, BeginsSoonWhereTheBeginningIsNotKept) {
  TotalLab lab;
  lab.payload(lab.a, 1);
  lab.number(lab.a, 500, 1);

  lab.pass(TotalConfig{}.hole_at_first);

  EXPECT_THAT(lab.take(), ElementsAre("gap 1-499", "500:a1"));
}

TEST(Total, TakesFromTheCacheWhatItCouldNotHold) {
  TotalLab lab{1, 300};
  lab.payload(lab.b, 1);
  lab.payload(lab.a, 1, 5);
  lab.payload(lab.a, 6, 5);
  EXPECT_LE(lab.budget.used, 300U);

  lab.number(lab.a, 1, 1, 10);
  lab.number(lab.b, 11, 1);

  EXPECT_EQ(lab.take().size(), 11U);
}

TEST(Total, BeginsAgainWithANewLogAndRepeatsNoEvent) {
  TotalLab lab;
  lab.payload(lab.a, 1, 4);
  lab.number(lab.a, 1, 1, 2);
  lab.take();

  lab.number(lab.a, 1, 1, 4, 2);
  lab.number(lab.a, 3, 3, 1, 1);  // of the old log

  EXPECT_THAT(lab.take(), ElementsAre("3:a3", "4:a4"));
  EXPECT_EQ(lab.order.generation(), 2U);
}

TEST(Total, GoesOnWhereANewLogGoesOnFromTheOldOne) {
  TotalLab lab;
  lab.payload(lab.a, 1, 8);
  lab.number(lab.a, 1, 1, 3);
  lab.take();

  lab.number(lab.a, 6, 6, 1, 2);  // its founder knew numbers up to 5, and we those up to 3
  for (int wait = 0; wait < 2; ++wait) lab.pass(TotalConfig{}.hole_at_first);
  EXPECT_THAT(lab.take(), ElementsAre());  // the records 4 and 5 may still come
  lab.pass(TotalConfig{}.hole_at_first);
  EXPECT_THAT(lab.take(), ElementsAre("gap 4-5", "6:a6"));

  lab.number(lab.a, 7, 7, 1, 3);  // and now exactly where we are
  lab.pass(TotalConfig{}.hole_at_first);
  EXPECT_THAT(lab.take(), ElementsAre("7:a7"));
}

TEST(Total, HandsOutTheLastNumbersOfAnOldLogThatComeBehindTheFirstOfTheNew) {
  TotalLab lab;
  lab.payload(lab.a, 1, 8);
  lab.number(lab.a, 1, 1, 3);
  lab.number(lab.a, 5, 5);  // waits for 4
  lab.take();

  lab.number(lab.a, 8, 8, 1, 2);
  lab.number(lab.a, 3, 3, 2, 1);
  lab.number(lab.a, 7, 7, 2, 1);  // the new log has its own number 8
  lab.pass(TotalConfig{}.hole_at_first);
  EXPECT_THAT(lab.take(), ElementsAre("4:a4", "5:a5"));

  lab.pass(TotalConfig{}.hole_at_first);
  EXPECT_THAT(lab.take(), ElementsAre("gap 6-6", "7:a7", "8:a8"));
}

TEST(Total, KeepsTheNumbersOfALogThatEndsBeforeItsStartIsClear) {
  TotalLab lab;
  lab.payload(lab.a, 1, 8);
  lab.number(lab.a, 1, 1, 2);
  lab.take();

  lab.number(lab.a, 3, 3, 2, 2);
  lab.number(lab.a, 7, 7, 1, 3);
  lab.number(lab.a, 5, 5, 2, 2);
  lab.pass(TotalConfig{}.hole_at_first);

  EXPECT_THAT(lab.take(), ElementsAre("3:a3", "4:a4", "5:a5", "6:a6", "7:a7"));
}

TEST(Total, ReportsTheNumbersOfAShortLivedLogWhoseStartIsUnknown) {
  TotalLab lab;
  lab.payload(lab.a, 1, 4);
  lab.payload(lab.b, 1, 7);
  lab.number(lab.a, 1, 1, 2);
  lab.take();

  lab.number(lab.b, 5, 5, 2, 2);  // This log may have begun at 1.
  lab.number(lab.b, 7, 7, 1, 3);
  lab.number(lab.a, 3, 3, 2, 1);
  for (int wait = 0; wait < 2; ++wait) lab.pass(TotalConfig{}.hole_at_first);

  EXPECT_THAT(lab.take(), ElementsAre("3:a3", "4:a4", "gap 5-6", "7:b7"));
}

TEST(Total, DoesNotContinueWithALogThatReusesDeliveredNumbers) {
  TotalLab lab;
  lab.payload(lab.a, 1, 5);
  lab.payload(lab.b, 1, 6);
  lab.number(lab.a, 1, 1, 5);
  lab.take();

  lab.number(lab.b, 3, 1, 5, 2);
  lab.number(lab.a, 1, 1, 2, 1);  // a repeat
  lab.number(lab.b, 8, 6, 1, 3);
  lab.pass(TotalConfig{}.hole_at_first);

  EXPECT_THAT(lab.take(), ElementsAre("gap 6-7", "8:b6"));
}

TEST(Total, DoesNotTakeANewLogForAContinuationAfterLostAnnouncements) {
  for (const bool has_lost : {false, true}) {
    TotalLab lab;
    lab.payload(lab.a, 1, 8);
    lab.number(lab.a, 1, 1, 3);
    lab.take();

    lab.number(lab.a, 4, 7, 1, 2);  // The new log may have begun at 1, with the events 4 to 6.
    if (has_lost) lab.order.note_lost_announcements(lab.now);
    lab.pass(TotalConfig{}.hole_at_first);

    EXPECT_THAT(lab.take(), ElementsAre("4:a7"));
    EXPECT_EQ(lab.order.take_missed_log_start(), has_lost);
    EXPECT_FALSE(lab.order.take_missed_log_start());
  }
}

TEST(Total, MissesANewLogWhoseAnnouncementsAreAllLost) {
  TotalLab lab;
  lab.payload(lab.a, 1);
  lab.number(lab.a, 1, 1);

  lab.order.note_lost_announcements(lab.now);
  lab.order.on_newest(2, 5);

  EXPECT_TRUE(lab.order.take_missed_log_start());
}

TEST(Total, DoesNotBlameANewLogForAnnouncementsThatWereLostBeforeIt) {
  TotalLab lab;
  lab.payload(lab.a, 1, 2);
  lab.number(lab.a, 1, 1);
  lab.order.note_lost_announcements(lab.now);
  lab.order.on_newest(1, 1);

  lab.number(lab.a, 2, 2, 1, 2);
  lab.pass(TotalConfig{}.hole_at_first);

  EXPECT_THAT(lab.take(), ElementsAre("1:a1", "2:a2"));
  EXPECT_FALSE(lab.order.take_missed_log_start());
}

TEST(Total, DoesNotBlameANewLogForAnnouncementsThatExpiredBeforeTheFirstNumber) {
  TotalLab lab;
  lab.order.note_lost_announcements(lab.now);
  lab.order.on_newest(1, 1);
  lab.payload(lab.a, 1, 2);
  lab.number(lab.a, 1, 1);

  lab.number(lab.a, 2, 2, 1, 2);
  lab.pass(TotalConfig{}.hole_at_first);

  EXPECT_THAT(lab.take(), ElementsAre("1:a1", "2:a2"));
  EXPECT_FALSE(lab.order.take_missed_log_start());
}

TEST(Total, AsksAVoterAboutLostAnnouncementsUntilOneAnswers) {
  TotalLab lab;
  lab.payload(lab.a, 1);
  lab.number(lab.a, 1, 1);
  lab.order.note_lost_announcements(lab.now);

  std::vector<std::int64_t> waits;
  while (waits.size() < 8) {
    const Duration wait = lab.order.next_deadline() - lab.now;
    waits.push_back(std::chrono::duration_cast<std::chrono::seconds>(wait).count());
    EXPECT_TRUE(lab.order.asks_voter(lab.now + wait));
    lab.pass(wait);
  }
  lab.order.on_newest(1, 1);

  EXPECT_THAT(waits, ElementsAre(0, 1, 2, 4, 8, 16, 30, 30));
  EXPECT_EQ(lab.order.next_deadline(), never);
}

TEST(Total, AsksAVoterAtOnceWhenItIsLinked) {
  TotalLab lab;
  lab.order.note_lost_announcements(lab.now);
  lab.pass({});
  ASSERT_FALSE(lab.order.asks_voter(lab.now));

  lab.order.on_voter_linked(lab.now);

  EXPECT_TRUE(lab.order.asks_voter(lab.now));
}

TEST(Total, TakesNoAnswerFromAVoterThatKnowsNoGeneration) {
  TotalLab lab;
  lab.order.note_lost_announcements(lab.now);

  lab.order.on_newest(0, 0);

  EXPECT_TRUE(lab.order.asks_voter(lab.now));
}

TEST(Total, AsksNoVoterForTheNewestNumberDuringAHole) {
  TotalLab lab;
  lab.payload(lab.a, 1, 3);
  lab.number(lab.a, 1, 1);
  lab.number(lab.a, 3, 3);
  lab.order.note_lost_announcements(lab.now);
  EXPECT_FALSE(lab.order.asks_voter(lab.now));

  lab.number(lab.a, 2, 2);

  EXPECT_TRUE(lab.order.asks_voter(lab.now));
}

TEST(Total, FollowsOtherVotersWhoseLogIsOlder) {
  TotalLab lab;
  lab.payload(lab.a, 1);
  lab.number(lab.a, 1, 1, 1, 20);
  EXPECT_THAT(lab.take(), ElementsAre("1:a1"));

  lab.order.follow_others();
  lab.order.begin(1);
  lab.payload(lab.b, 1);
  lab.number(lab.a, 1, 1, 1, 10);
  lab.number(lab.b, 2, 1, 1, 10);

  EXPECT_THAT(lab.take(), ElementsAre("2:b1"));  // a1 went out before
}

TEST(Total, AsksForPayloadThatDoesNotCome) {
  TotalLab lab;
  lab.number(lab.a, 1, 1, 2);
  lab.payload(lab.a, 1);
  lab.now += TotalConfig{}.ask_after;

  ASSERT_TRUE(lab.order.asks(lab.now));
  std::vector<std::uint64_t> missing;
  lab.order.each_missing([&](StreamTag, Seq upto) { missing.push_back(upto.raw()); });

  EXPECT_THAT(missing, ElementsAre(2));
}

TEST(Total, GivesBackWhatItHeldWhenNobodyTakesEvents) {
  TotalLab lab;
  lab.payload(lab.a, 1, 3);
  EXPECT_GT(lab.budget.used, 0U);

  lab.order.end();

  EXPECT_EQ(lab.budget.used, 0U);
  EXPECT_FALSE(lab.order.begun());
}

TEST(Total, ReportsThatItsFirstLogIsFromLaterVoters) {
  for (const unsigned generation : {7U, 8U}) {
    TotalLab lab;
    lab.order.expect_log(7, 0);

    lab.payload(lab.a, 1, 2);
    lab.number(lab.a, 1, 1, 1, generation);
    lab.number(lab.a, 2, 2, 1, generation);

    EXPECT_THAT(lab.take(), ElementsAre("1:a1", "2:a2"));
    EXPECT_EQ(lab.period_gaps, generation - 7);
  }
}

TEST(Total, ReportsMoreEarlierEventsThanTheLogHasNumbersFor) {
  for (const unsigned event : {3U, 4U}) {
    TotalLab lab;
    lab.order.note_subscribed(lab.now);

    lab.payload(lab.a, event);
    lab.number(lab.a, 3, event);
    lab.pass(TotalConfig{}.hole_at_first);

    EXPECT_THAT(lab.take(), ElementsAre("gap 1-2", "3:a" + std::to_string(event)));
    EXPECT_EQ(lab.period_gaps, event - 3);
  }
}

TEST(Total, WaitsOnceForAllHolesThatItKnew) {
  TotalLab lab;
  lab.payload(lab.a, 1, 4);
  lab.number(lab.a, 3, 2);
  lab.number(lab.a, 5, 3);
  lab.number(lab.a, 1, 1);
  lab.number(lab.a, 7, 4);

  lab.pass(TotalConfig{}.hole_wait);
  for (int step = 0; step < 3; ++step) lab.pass(Duration{0});

  EXPECT_THAT(lab.take(), ElementsAre("1:a1", "gap 2-2", "3:a2", "gap 4-4", "5:a3"));
}

}  // namespace
}  // namespace boato
