// SPDX-License-Identifier: Apache-2.0
// Causal order: design page ordering.md, section 5. Events are named by publisher and number: "a2" is the
// second of publisher a.
#include "overlay/order/causal.hpp"

#include "overlay/order/outlets.hpp"
#include "overlay/wire/cause_namer.hpp"
#include "tests/wire/batches.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

namespace boato {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

struct CausalLab {
  explicit CausalLab(Reliability reliability = Reliability::reliable)
      : contract{.reliability = reliability, .order = Order::causal},
        outlets{FifoConfig{}, TopicTag{1}, contract, streams, budget} {}

  SlabPool pool;
  wire::CauseNamer namer{pool};
  EventCache cache{EventCacheConfig{}};
  StreamSet streams{StreamSetConfig{}, test_topic(), toy_crypto()};
  HoldBudget budget;
  Contract contract;
  Time now{Duration{1'000'000}};
  Effects fx;
  Outlets outlets;
  std::vector<std::string> out;
  std::uint64_t clock_us = 0;  // events are published in the order of their arrival

  static TestPublisher who(char name) { return TestPublisher{static_cast<std::uint8_t>(name)}; }
  static StreamTag tag(char name) {
    const TestPublisher publisher = who(name);
    return wire::stream_tag(toy_crypto(), test_topic(), publisher.id, publisher.incarnation);
  }
  StreamIndex index(char name) {
    const TestPublisher publisher = who(name);
    return streams.find_or_add(now, {publisher.id, publisher.incarnation}).index;
  }
  static std::vector<wire::Cause> causes(const std::vector<std::string>& names) {
    std::vector<wire::Cause> out;
    for (const std::string& name : names) out.push_back({tag(name[0]), Seq{std::stoull(name.substr(1))}});
    std::ranges::sort(out);
    return out;
  }

  // "a2" arrives, which comes after the others named.
  void arrive(const std::string& event, const std::vector<std::string>& after = {}) {
    const TestPublisher publisher = who(event[0]);
    const Seq seq{std::stoull(event.substr(1))};
    wire::BatchBuilder batch{pool.take(512)};
    wire::EventView view;
    view.payload = bytes(event);
    view.time_us = ++clock_us;
    BOATO_CHECK(batch.add(view));
    if (!after.empty()) batch = namer.name(batch, causes(after));
    const NetworkId network = test_network();
    const TopicId topic = test_topic();
    const EventRef ref = batch.finish(
        {&toy_crypto(), &publisher.secret, &network, &topic, publisher.id, publisher.incarnation, seq});
    const wire::BatchView parsed = parse(ref);
    const StreamIndex stream = index(event[0]);
    Fresh fresh;
    streams.account(now, stream, {seq, seq}, fresh);
    static_cast<void>(cache.put(now, {TopicSlot{0}, stream, Trust::verified, 3}, parsed, ref, fx));
    outlets.on_batch(now, {stream, &parsed, &ref, 1}, fresh.ranges(), fx);
    outlets.refill(TopicSlot{0}, cache, fx);
    outlets.check_invariants();
  }
  void lose(const std::string& event) {
    const TestPublisher publisher = who(event[0]);
    const Seq seq{std::stoull(event.substr(1))};
    outlets.on_gap(index(event[0]), {publisher.id, publisher.incarnation}, {seq, seq}, GapReason::lost, fx);
    outlets.check_invariants();
  }
  void pass(Duration span) {
    const Time end = now + span;
    while (outlets.next_deadline() <= end) {
      now = std::max(now, outlets.next_deadline());
      outlets.forgo_lost(
          now, [this](const wire::Cause&) { return causes_are_lost; }, fx);
      outlets.on_deadline(now, fx);
      outlets.check_invariants();
    }
    now = end;
  }
  bool causes_are_lost = false;  // The verdict of the LossJudge.
  std::vector<std::string> take() {
    fx.drain(*this);
    return std::exchange(out, {});
  }

  // Effects' host.
  void on_deliver(Delivery&& d) {
    wire::EventCursor events{parse(d.batch).events};
    wire::EventView event;
    ASSERT_TRUE(events.next(event));
    out.push_back((d.order == Order::causal ? "" : std::string{to_string(d.order)} + " ") +
                  std::string{text(event.payload)});
  }
  void on_gap(const GapNotice& g) {
    if (g.order != Order::causal) return;
    std::string name = "?";
    for (char c = 'a'; c <= 'z'; ++c)
      if (who(c).id == g.publisher) name = c;
    out.push_back("no " + name + std::to_string(g.first.raw()) +
                  (g.first == g.last ? "" : "-" + std::to_string(g.last.raw())));
  }
  void on_note(const Note& n) { counted[n.counter] += n.n; }
  void on_drop(const Drop& d) { dropped[d.reason] += d.n; }
  void on_send(LinkId, Flow, Bytes, EventRef) {}
  void on_notice(TopicNotice&&) {}
  void on_taken(const TakenNotice&) {}
  void on_dial(const DialWish&) {}
  void on_close(LinkId, CloseReason) {}
  std::map<Counter, std::uint64_t> counted;
  std::map<DropReason, std::uint64_t> dropped;
};

TEST(Causal, HoldsAnAnswerBackUntilItsQuestionIsThere) {
  CausalLab lab;

  lab.arrive("b1", {"a1"});
  EXPECT_THAT(lab.take(), IsEmpty());
  EXPECT_EQ(lab.outlets.held().for_causes, 1U);

  lab.arrive("a1");
  EXPECT_THAT(lab.take(), ElementsAre("a1", "b1"));
  EXPECT_EQ(lab.outlets.held().events, 0U);
}

TEST(Causal, LetsConcurrentEventsPass) {
  CausalLab lab;
  lab.arrive("b1", {"a1"});

  lab.arrive("c1");
  lab.arrive("c2");

  EXPECT_THAT(lab.take(), ElementsAre("c1", "c2"));
}

TEST(Causal, WaitsForAllCauses) {
  CausalLab lab;
  lab.arrive("d1", {"a1", "b2", "c1"});

  lab.arrive("c1");
  lab.arrive("b1");
  lab.arrive("a1");
  EXPECT_THAT(lab.take(), ElementsAre("c1", "b1", "a1"));

  lab.arrive("b2");
  EXPECT_THAT(lab.take(), ElementsAre("b2", "d1"));
}

TEST(Causal, FollowsChainsThroughPublishers) {
  CausalLab lab;
  lab.arrive("d1", {"c1"});
  lab.arrive("c1", {"b1"});
  lab.arrive("b1", {"a1"});
  EXPECT_THAT(lab.take(), IsEmpty());

  lab.arrive("a1");

  EXPECT_THAT(lab.take(), ElementsAre("a1", "b1", "c1", "d1"));
}

TEST(Causal, StopsAStreamAtTheEventThatWaits) {
  CausalLab lab;
  lab.arrive("b1");
  lab.arrive("b2", {"a1"});
  lab.arrive("b3");
  lab.arrive("b4", {"a2"});
  EXPECT_THAT(lab.take(), ElementsAre("b1"));

  lab.arrive("a1");
  EXPECT_THAT(lab.take(), ElementsAre("a1", "b2", "b3"));

  lab.arrive("a2");
  EXPECT_THAT(lab.take(), ElementsAre("a2", "b4"));
}

TEST(Causal, ACauseThatIsLostHasHadItsTurn) {
  CausalLab lab;
  lab.arrive("b1", {"a1"});

  lab.lose("a1");

  EXPECT_THAT(lab.take(), ElementsAre("no a1", "b1"));
}

TEST(Causal, ALossWaitsForAnOlderEventThatMayBeItsCause) {
  CausalLab lab;
  lab.arrive("b1", {"c1"});
  lab.arrive("d1", {"a1"});  // the lost a1 may come after b1

  lab.lose("a1");
  EXPECT_THAT(lab.take(), IsEmpty());
  lab.lose("c1");

  EXPECT_THAT(lab.take(), ElementsAre("no c1", "b1", "no a1", "d1"));
}

TEST(Causal, ALossWaitsForTheVerdictOnAnOlderHole) {
  CausalLab lab;
  lab.arrive("b2");
  lab.arrive("d1", {"a1"});
  lab.lose("a1");

  lab.pass(std::chrono::hours{1});
  EXPECT_THAT(lab.take(), IsEmpty());
  lab.lose("b1");

  EXPECT_THAT(lab.take(), ElementsAre("no b1", "b2", "no a1", "d1"));
}

TEST(Causal, WhatLiesBeforeTheStartHasHadItsTurn) {
  CausalLab lab;
  lab.arrive("b1", {"a7"});

  lab.outlets.start_at(lab.index('a'), Seq{9}, lab.fx);

  EXPECT_THAT(lab.take(), ElementsAre("b1"));
}

// c1 may be a cause of a7, which is skipped.
TEST(Causal, AStartPositionReleasesBatchesInTheOrderOfTheirSkippedCauses) {
  for (const bool early_first : {true, false}) {
    CausalLab lab;
    if (early_first) lab.arrive("c1", {"a3"});
    lab.arrive("b1", {"a7"});
    if (!early_first) lab.arrive("c1", {"a3"});

    lab.outlets.start_at(lab.index('a'), Seq{9}, lab.fx);

    EXPECT_THAT(lab.take(), ElementsAre("c1", "b1"));
  }
}

// The order of publication is a1, b1, c1, d1. The start skips a1 and c1, so nothing shows that d1 follows b1.
TEST(Causal, AnEarlyEventIsNotOvertakenThroughASkippedOne) {
  CausalLab lab;
  lab.arrive("b1", {"a1"});
  lab.arrive("d1", {"c1"});

  lab.outlets.owe(lab.index('b'), Seq{1}, lab.fx);
  lab.outlets.start_at(lab.index('c'), Seq{1}, lab.fx);
  lab.outlets.start_at(lab.index('a'), Seq{1}, lab.fx);

  EXPECT_THAT(lab.take(), ElementsAre("b1", "d1"));
}

TEST(Causal, AStartPositionWaitsForTheRestOfAStreamThatHasBegun) {
  CausalLab lab;
  lab.arrive("a1");
  lab.arrive("c2");  // it is skipped
  lab.outlets.owe(lab.index('a'), Seq{2}, lab.fx);
  lab.outlets.start_at(lab.index('c'), Seq{2}, lab.fx);

  lab.arrive("c3");  // c1 may come after a2
  EXPECT_THAT(lab.take(), ElementsAre("a1"));
  lab.arrive("a2");

  EXPECT_THAT(lab.take(), ElementsAre("a2", "c3"));
}

TEST(Causal, ATombstoneSatisfiesCausesUpToItsFrontier) {
  CausalLab lab;
  const StreamKey retired{CausalLab::who('a').id, Incarnation{1}};
  lab.arrive("a1");
  lab.take();
  const StreamIndex index = *lab.streams.find(retired);
  lab.outlets.forget(index);
  lab.streams.retire(lab.now, index);

  lab.arrive("b1", {"a1"});
  lab.arrive("c1", {"a2"});

  EXPECT_THAT(lab.take(), ElementsAre("b1"));
}

TEST(Causal, AnUnreliableTopicWaitsAWhileThenStatesWhatIsMissing) {
  CausalLab lab{Reliability::unreliable};
  lab.arrive("a1");
  lab.arrive("b1", {"a2"});

  lab.pass(FifoConfig{}.gap_wait - Duration{1});
  EXPECT_THAT(lab.take(), ElementsAre("a1"));
  lab.pass(Duration{1});
  EXPECT_THAT(lab.take(), ElementsAre("no a2", "b1"));

  lab.arrive("a2");
  EXPECT_THAT(lab.take(), IsEmpty());
  EXPECT_EQ(lab.dropped[DropReason::late], 1U);
}

TEST(Causal, AnUnreliableTopicStatesWhatWasGivenUpBeforeItsStreamWasMet) {
  CausalLab lab{Reliability::unreliable};
  lab.arrive("b1", {"a2"});
  lab.pass(FifoConfig{}.gap_wait);
  EXPECT_THAT(lab.take(), ElementsAre("b1"));

  lab.arrive("a3");

  EXPECT_THAT(lab.take(), ElementsAre("no a1-2", "a3"));
}

// Found by boato-sim swarm --causal --from 5: the second was forgotten, and came after its effect.
TEST(Causal, AnUnreliableTopicRemembersTheFarthestThatWasGivenUp) {
  CausalLab lab{Reliability::unreliable};
  lab.arrive("b1", {"a1"});
  lab.arrive("c1", {"a2"});
  lab.pass(FifoConfig{}.gap_wait);
  EXPECT_EQ(lab.take().size(), 2U);

  lab.arrive("a2");

  EXPECT_THAT(lab.take(), ElementsAre("no a1-2"));
}

TEST(Causal, AReliableTopicGivesUpOnCausesThatNobodyKnows) {
  CausalLab lab;
  lab.arrive("b1", {"x9"});
  lab.pass(std::chrono::hours{1});
  EXPECT_THAT(lab.take(), IsEmpty());

  lab.causes_are_lost = true;
  lab.pass(FifoConfig{}.cause_wait);

  EXPECT_THAT(lab.take(), ElementsAre("b1"));
  EXPECT_EQ(lab.counted[Counter::causes_forgone], 1U);
}

TEST(Causal, CausesInACircleEnd) {
  CausalLab lab;
  lab.arrive("a1", {"b1"});
  lab.arrive("b1", {"a1"});

  lab.pass(2 * FifoConfig{}.cause_wait);

  EXPECT_EQ(lab.take().size(), 2U);
}

TEST(Causal, TakesBackFromTheCacheOnlyWhatMayGo) {
  CausalLab lab;
  lab.budget.bytes_max = 0;
  lab.arrive("b1", {"a1"});
  lab.arrive("b2");
  EXPECT_THAT(lab.take(), IsEmpty());

  lab.arrive("a1");

  EXPECT_THAT(lab.take(), ElementsAre("a1", "b1", "b2"));
}

TEST(Causal, NamesTheNearestCausesOnly) {
  CausalLab lab;
  lab.arrive("a1");
  lab.arrive("b1", {"a1"});
  lab.arrive("c1");

  const auto next = lab.outlets.causes(lab.now, CausalLab::tag('m'));

  EXPECT_TRUE(std::ranges::equal(next, CausalLab::causes({"b1", "c1"})));
}

TEST(Causal, OwnEventsNeedNoNames) {
  CausalLab lab;
  lab.arrive("a1");
  lab.outlets.published(lab.now, CausalLab::tag('m'), Seq{1});

  EXPECT_TRUE(lab.outlets.causes(lab.now, CausalLab::tag('m')).empty());
  EXPECT_TRUE(
      std::ranges::equal(lab.outlets.causes(lab.now, CausalLab::tag('z')), CausalLab::causes({"m1"})));
}

// An event between them may be lost, and with it the names of what it comes after.
TEST(Causal, AnUnreliableTopicNamesMoreThanTheNearest) {
  CausalLab lab{Reliability::unreliable};
  lab.arrive("a1");
  lab.arrive("b1", {"a1"});
  lab.outlets.published(lab.now, CausalLab::tag('m'), Seq{1});

  EXPECT_TRUE(
      std::ranges::equal(lab.outlets.causes(lab.now, CausalLab::tag('m')), CausalLab::causes({"a1", "b1"})));

  lab.now += Heads::repeat_for;
  EXPECT_TRUE(lab.outlets.causes(lab.now, CausalLab::tag('m')).empty());
}

// A copy of the cause may still be on its way to another member.
TEST(Causal, AnUnreliableTopicNamesItsNearestCausesAfterAPause) {
  CausalLab lab{Reliability::unreliable};
  lab.arrive("a1");
  lab.arrive("b1", {"a1"});

  lab.now += Heads::repeat_for;

  EXPECT_TRUE(
      std::ranges::equal(lab.outlets.causes(lab.now, CausalLab::tag('m')), CausalLab::causes({"b1"})));
}

TEST(Causal, NamesWhatOthersStillRetain) {
  CausalLab lab;
  lab.arrive("a1");
  lab.now += EventCacheConfig{}.age_max + lab.contract.retain_for;

  EXPECT_TRUE(
      std::ranges::equal(lab.outlets.causes(lab.now, CausalLab::tag('m')), CausalLab::causes({"a1"})));
}

TEST(Causal, ForgetsWhatIsLongEverywhere) {
  CausalLab lab;
  lab.arrive("a1");
  lab.now += Heads::forget_after(lab.contract);

  EXPECT_TRUE(lab.outlets.causes(lab.now, CausalLab::tag('m')).empty());
}

TEST(Outlets, WeakerOrdersGetTheirEventsAtOnce) {
  CausalLab lab;
  OrderSet orders;
  orders.add(Order::none);
  orders.add(Order::fifo);
  lab.outlets.serve(orders, lab.fx);

  lab.arrive("b2", {"a1"});
  EXPECT_THAT(lab.take(), ElementsAre("none b2"));
  lab.arrive("b1");
  EXPECT_THAT(lab.take(), testing::UnorderedElementsAre("b1", "none b1", "fifo b1", "fifo b2"));

  lab.outlets.serve({}, lab.fx);
  lab.arrive("a1");
  EXPECT_THAT(lab.take(), ElementsAre("a1", "b2"));
}

TEST(Outlets, WhatWasSeenInAWeakerOrderIsACauseToo) {
  CausalLab lab;
  OrderSet orders;
  orders.add(Order::none);
  lab.outlets.serve(orders, lab.fx);

  lab.arrive("b1", {"a1"});

  EXPECT_TRUE(
      std::ranges::equal(lab.outlets.causes(lab.now, CausalLab::tag('m')), CausalLab::causes({"b1"})));
}

TEST(Outlets, AWeakerOrderBeginsWithWhatComes) {
  CausalLab lab;
  lab.arrive("a1");
  lab.arrive("a3");
  OrderSet orders;
  orders.add(Order::fifo);
  lab.outlets.serve(orders, lab.fx);
  lab.take();

  lab.arrive("a2");
  lab.arrive("a4");

  EXPECT_THAT(lab.take(), ElementsAre("a2", "a3", "a4", "fifo a4"));
}

TEST(Strength, IsThePartialOrderOfTheDesign) {
  EXPECT_TRUE(gives(Order::causal, Order::fifo));
  EXPECT_TRUE(gives(Order::total, Order::fifo));
  EXPECT_TRUE(gives(Order::total_causal, Order::causal));
  EXPECT_TRUE(gives(Order::total_causal, Order::total));
  EXPECT_FALSE(gives(Order::fifo, Order::causal));
  EXPECT_FALSE(gives(Order::causal, Order::total));
  EXPECT_FALSE(gives(Order::total, Order::causal));
  EXPECT_FALSE(gives(Order::none, Order::fifo));
}

}  // namespace
}  // namespace boato
