// SPDX-License-Identifier: Apache-2.0
// Uniform topics at one member: payload of two publishers comes, and now and then how much of it is decided.
#include "overlay/order/outlets.hpp"
#include "tests/wire/batches.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace boato {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

Contract uniform(Order order) { return {.reliability = Reliability::uniform, .order = order}; }

struct UniformLab {
  explicit UniformLab(Order order = Order::fifo, std::size_t budget_bytes = std::size_t{1} << 20)
      : budget{budget_bytes, 0}, outlets{FifoConfig{}, TopicTag{1}, uniform(order), streams, budget} {
    for (const TestPublisher* who : {&a, &b})
      static_cast<void>(streams.find_or_add(now, {who->id, who->incarnation}));
  }

  SlabPool pool;
  EventCache cache{EventCacheConfig{}};
  TestPublisher a{1}, b{2};
  StreamSet streams{StreamSetConfig{}, test_topic(), toy_crypto()};
  HoldBudget budget;
  Time now{std::chrono::seconds{1}};
  Effects fx;
  Outlets outlets;

  [[nodiscard]] StreamIndex index(const TestPublisher& who) const { return *streams.find(tag(who)); }
  [[nodiscard]] static StreamTag tag(const TestPublisher& who) {
    return wire::stream_tag(toy_crypto(), test_topic(), who.id, who.incarnation);
  }
  void payload(const TestPublisher& who, std::uint64_t first, std::size_t count = 1) {
    const EventRef bytes = make_batch(pool, who, first, count);
    const wire::BatchView view = parse(bytes);
    Fresh fresh;
    streams.account(now, index(who), {view.first, view.last()}, fresh);
    static_cast<void>(cache.put(now, {TopicSlot{0}, index(who), Trust::verified, 3}, view, bytes, fx));
    outlets.on_batch(now, {index(who), &view, &bytes, 3}, fresh.ranges(), fx);
    release();
  }
  void decided(const TestPublisher& who, std::uint64_t upto) {
    outlets.gate()->decide(tag(who), Seq{upto});
    release();
  }
  void release() {
    outlets.release(now, {TopicSlot{0}, cache}, fx);
    outlets.refill(TopicSlot{0}, cache, fx);
    outlets.check_invariants();
  }
  // "a3" = event 3 of a.
  std::vector<std::string> take() {
    fx.drain(*this);
    return std::exchange(out, {});
  }

  void on_deliver(Delivery&& d) {
    const wire::BatchView view = parse(d.batch);
    for (std::uint16_t i = 0; i < d.count; ++i)
      out.push_back((view.publisher == a.id ? "a" : "b") + std::to_string(view.first.raw() + d.index + i));
  }
  void on_gap(const GapNotice& g) {
    out.push_back("gap " + std::to_string(g.first.raw()) + "-" + std::to_string(g.last.raw()));
  }
  void on_note(const Note&) {}
  void on_drop(const Drop&) {}
  void on_send(LinkId, Flow, Bytes, EventRef) {}
  void on_notice(TopicNotice&&) {}
  void on_taken(const TakenNotice&) {}
  void on_dial(const DialWish&) {}
  void on_close(LinkId, CloseReason) {}
  std::vector<std::string> out;
};

TEST(Uniform, GivesUpTheUndecidedEventsThatAVoterHasEvicted) {
  UniformLab lab;
  for (std::uint64_t seq = 1; seq <= 4; ++seq) lab.payload(lab.a, seq);
  lab.decided(lab.a, 1);

  lab.outlets.expire_undecided(lab.index(lab.a), Seq{3}, Time{}, lab.fx);
  EXPECT_THAT(lab.take(), ElementsAre("a1", "gap 2-3"));

  lab.decided(lab.a, 4);
  EXPECT_THAT(lab.take(), ElementsAre("a4"));
}

TEST(Uniform, GivesUpOnlyTheUndecidedEventsThatItHasHeldTooLong) {
  for (const std::size_t budget : {std::size_t{1} << 20, std::size_t{0}}) {
    UniformLab lab{Order::fifo, budget};
    lab.payload(lab.a, 1);
    lab.payload(lab.a, 2);
    lab.now += std::chrono::seconds{1};
    lab.payload(lab.a, 3);

    lab.outlets.expire_undecided(lab.index(lab.a), Seq{}, lab.now, lab.fx);
    lab.decided(lab.a, 3);

    // Without room, the gate keeps all three events as one range.
    using Items = std::vector<std::string>;
    EXPECT_EQ(lab.take(), budget > 0 ? (Items{"gap 1-2", "a3"}) : (Items{"a1", "a2", "a3"}));
  }
}

TEST(Uniform, HandsOutNothingThatIsNotDecided) {
  UniformLab lab;

  lab.payload(lab.a, 1, 4);
  EXPECT_THAT(lab.take(), IsEmpty());
  EXPECT_EQ(lab.outlets.held().for_quorum, 4U);
  lab.decided(lab.a, 2);
  EXPECT_THAT(lab.take(), ElementsAre("a1", "a2"));
  lab.decided(lab.a, 9);

  EXPECT_THAT(lab.take(), ElementsAre("a3", "a4"));
  EXPECT_EQ(lab.budget.used, 0U);
}

TEST(Uniform, PassesWhatIsDecidedBeforeItComes) {
  UniformLab lab;

  lab.decided(lab.a, 2);
  lab.payload(lab.a, 1, 3);

  EXPECT_THAT(lab.take(), ElementsAre("a1", "a2"));
}

TEST(Uniform, OneStreamDoesNotWaitForAnother) {
  UniformLab lab;

  lab.payload(lab.a, 1);
  lab.payload(lab.b, 1);
  lab.decided(lab.b, 1);

  EXPECT_THAT(lab.take(), ElementsAre("b1"));
}

TEST(Uniform, KeepsTheOrderOfItsContract) {
  UniformLab fifo, none{Order::none};
  for (UniformLab* lab : {&fifo, &none}) {
    lab->decided(lab->a, 3);
    lab->payload(lab->a, 3);
    lab->payload(lab->a, 1, 2);
  }

  EXPECT_THAT(fifo.take(), ElementsAre("a1", "a2", "a3"));
  EXPECT_THAT(none.take(), ElementsAre("a3", "a1", "a2"));
}

TEST(Uniform, AWeakerOrderWaitsAsWell) {
  UniformLab lab;
  OrderSet orders;
  orders.add(Order::none);
  lab.outlets.serve(orders, lab.fx);

  lab.payload(lab.a, 2);
  EXPECT_THAT(lab.take(), IsEmpty());
  lab.decided(lab.a, 2);

  EXPECT_THAT(lab.take(), ElementsAre("a2"));
}

TEST(Uniform, WhatCouldNotBeHeldComesFromTheCache) {
  UniformLab lab{Order::fifo, 600};

  for (std::uint64_t seq = 1; seq <= 20; ++seq) lab.payload(lab.a, seq);
  EXPECT_EQ(lab.outlets.held().events, 20U);
  lab.decided(lab.a, 7);
  EXPECT_THAT(lab.take(), ElementsAre("a1", "a2", "a3", "a4", "a5", "a6", "a7"));
  lab.cache.forget(TopicSlot{0});
  lab.decided(lab.a, 20);

  EXPECT_THAT(lab.take(), ElementsAre("gap 8-20"));
}

TEST(Uniform, AGapLeavesOutWhatIsHeld) {
  UniformLab lab;

  lab.payload(lab.a, 3);
  lab.outlets.on_gap(lab.index(lab.a), {lab.a.id, lab.a.incarnation}, {Seq{1}, Seq{4}}, GapReason::lost,
                     lab.fx);
  lab.decided(lab.a, 4);

  EXPECT_THAT(lab.take(), ElementsAre("gap 1-2", "a3", "gap 4-4"));
}

TEST(Uniform, AJoinerBeginsWhereItWasToldAndWithWhatHadComeBefore) {
  UniformLab lab;

  lab.payload(lab.a, 1, 3);
  lab.outlets.start_at(lab.index(lab.a), Seq{2}, lab.fx);
  lab.outlets.start_at(lab.index(lab.b), Seq{2}, lab.fx);
  lab.payload(lab.b, 3);
  lab.decided(lab.a, 3);
  lab.decided(lab.b, 3);

  EXPECT_THAT(lab.take(), ElementsAre("a1", "a2", "a3", "b3"));
}

// Whoever published b1 had been handed a1, so a1 has the lower number: nothing names causes.
TEST(Uniform, CausalOrderGoesByNumber) {
  UniformLab lab{Order::causal};
  TotalOrder& total = *lab.outlets.total();
  total.begin(1);

  lab.payload(lab.b, 1);
  total.on_run({1, 2, 2, UniformLab::tag(lab.b), Seq{1}, 1}, lab.fx);
  total.drain(lab.now, {TopicSlot{0}, lab.cache}, lab.fx);
  EXPECT_THAT(lab.take(), IsEmpty());
  lab.payload(lab.a, 1);
  total.on_run({1, 1, 1, UniformLab::tag(lab.a), Seq{1}, 1}, lab.fx);
  total.drain(lab.now, {TopicSlot{0}, lab.cache}, lab.fx);

  EXPECT_THAT(lab.take(), ElementsAre("a1", "b1"));
  EXPECT_TRUE(lab.outlets.causes(lab.now, UniformLab::tag(lab.a)).empty());
}

TEST(Uniform, AsksForWhatWaitsLong) {
  UniformLab lab;
  lab.payload(lab.a, 1);
  UniformGate& gate = *lab.outlets.gate();

  EXPECT_THAT(gate.unsure(lab.now), IsEmpty());
  lab.now = gate.next_deadline();
  EXPECT_THAT(gate.unsure(lab.now), ElementsAre(UniformLab::tag(lab.a)));
  EXPECT_GT(gate.next_deadline(), lab.now);
  lab.decided(lab.a, 1);

  EXPECT_EQ(gate.next_deadline(), never);
}

TEST(Uniform, RemembersWhatIsDecidedOfAStreamThatIsTakenUpAgain) {
  UniformLab lab;
  lab.decided(lab.a, 5);

  lab.outlets.forget(lab.index(lab.a));
  lab.outlets.start_at(lab.index(lab.a), Seq{3}, lab.fx);
  lab.payload(lab.a, 4, 2);

  EXPECT_THAT(lab.take(), ElementsAre("a4", "a5"));
}

}  // namespace
}  // namespace boato
