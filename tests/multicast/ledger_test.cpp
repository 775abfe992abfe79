// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/tree/cast_ledger.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace boato {
namespace {

using std::chrono::milliseconds;

struct Ledger {
  MulticastConfig config;
  CastLedger ledger{config};
  Effects fx;
  LinkTable links;
  LinkInfo link;
  Time now{std::chrono::seconds{1}};
  std::vector<Duty> given;
  std::uint64_t received = 0;

  explicit Ledger(bool interleaves = false) {
    link.id = LinkId{1};
    link.flags = wire::release_flags;
    link.rtt = milliseconds{10};
    ledger.on_link_up(link.id, interleaves);
  }
  // So much waits on the link of the duties and on each of three others.
  void let_wait(std::size_t here, std::size_t elsewhere) {
    for (std::uint32_t i = 1; i <= 4; ++i) {
      LinkUp up;
      up.link = LinkId{i};
      up.peer = PeerId{{static_cast<std::uint8_t>(i)}};
      up.flags = wire::release_flags;
      if (!links.find(up.link)) links.add(up, now);
      links.edit(up.link)->backlog = i == 1 ? here : elsewhere;
    }
  }
  void send(std::uint8_t hops, std::uint64_t topic = 0) {
    Duty duty;
    duty.topic = TopicTag{topic};
    duty.hops = hops;
    ledger.sent(now, link, duty);
  }
  std::vector<int> taken(std::uint64_t upto, std::vector<wire::CastRun> missing = {}) {
    std::vector<int> out;
    wire::Taken taken{upto, {}};
    for (const wire::CastRun& run : missing) taken.missing.push_back(run);
    EXPECT_TRUE(ledger.on_taken(link.id, taken, given, [&](Duty&& duty) { out.push_back(duty.hops); }));
    ledger.check_invariants();
    return out;
  }
  // Returns whether its frame is patient.
  bool send_last_hop(std::uint8_t flags = 0) {
    Duty duty;
    duty.flags = flags;
    duty.is_last_hop = true;
    const bool is_patient = (ledger.flags_for(link, duty) & wire::cast_patient) != 0;
    ledger.sent(now, link, duty);
    return is_patient;
  }
  void receive(std::uint64_t number = 0, std::uint8_t flags = 0) {
    received = number > 0 ? number : received + 1;
    ledger.received(now, link.id, received, fx, flags);
  }
  void pass(Duration d) {
    now += d;
    std::vector<Overdue> overdue;
    ledger.on_deadline(now, links, fx, overdue);
    for (Overdue& o : overdue) {
      EXPECT_EQ(o.link, link.id);
      given.push_back(std::move(o.duty));
    }
    ledger.check_invariants();
  }
};

TEST(CastLedger, ASilentChildsDutyIsGivenOnOnce) {
  Ledger lab;
  lab.send(1);

  lab.pass(lab.config.taken_min);
  lab.pass(lab.config.taken_min);

  EXPECT_THAT(lab.given, testing::SizeIs(1));
  EXPECT_EQ(lab.ledger.next_deadline(), never);
}

TEST(CastLedger, AChildGetsMoreThanARoundTripHoweverLongThatIs) {
  Ledger lab;
  lab.link.rtt = 2 * lab.config.taken_max;
  lab.send(1);

  lab.pass(lab.link.rtt + lab.config.taken_min);
  EXPECT_THAT(lab.given, testing::IsEmpty());
  lab.pass(lab.link.rtt);
  EXPECT_THAT(lab.given, testing::SizeIs(1));
}

TEST(CastLedger, WhatAFullWayOutHoldsUpIsNotGivenToAnotherChild) {
  Ledger lab;
  lab.let_wait(lab.config.held_up_bytes, lab.config.held_up_bytes);
  lab.send(1);

  lab.pass(lab.config.taken_max);
  EXPECT_THAT(lab.given, testing::IsEmpty());
  lab.let_wait(0, lab.config.held_up_bytes);  // it has left
  lab.pass(lab.config.taken_min);

  EXPECT_THAT(lab.given, testing::SizeIs(1));
}

TEST(CastLedger, AChildWhoseLinkAloneIsSlowIsReplacedAtOnce) {
  Ledger lab;
  lab.let_wait(lab.config.held_up_bytes, 1000);
  lab.send(1);

  lab.pass(lab.config.taken_min);

  EXPECT_THAT(lab.given, testing::SizeIs(1));
}

TEST(CastLedger, ALinkIsOpenUntilItsDutiesAreTakenAndToldOrOverdue) {
  Ledger lab;
  EXPECT_FALSE(lab.ledger.open(lab.link.id));

  lab.send(1);
  EXPECT_TRUE(lab.ledger.open(lab.link.id));
  lab.taken(1);
  EXPECT_FALSE(lab.ledger.open(lab.link.id));
  lab.receive();
  EXPECT_TRUE(lab.ledger.open(lab.link.id));
  lab.pass(lab.config.taken_after);
  EXPECT_FALSE(lab.ledger.open(lab.link.id));
  lab.send(2);
  lab.pass(lab.config.taken_max);
  EXPECT_FALSE(lab.ledger.open(lab.link.id)) << "a child that never takes anything holds no link";
}

TEST(CastLedger, NoPartIsHeldUpForEver) {
  Ledger lab;
  lab.let_wait(lab.config.held_up_bytes, lab.config.held_up_bytes);
  lab.send(1);

  for (Duration waited{0}; waited <= lab.config.held_up_max; waited += lab.config.taken_min)
    lab.pass(lab.config.taken_min);

  EXPECT_THAT(lab.given, testing::SizeIs(1));
}

TEST(CastLedger, TakenComesSoonAfterALoneCastAndMoreRarelyInAFlow) {
  Ledger lab;
  const auto tells = [&](int casts, Duration after) {
    lab.fx.clear();
    for (int i = 0; i < casts; ++i) lab.receive();
    lab.pass(after);
    return lab.fx.sends().size();
  };

  EXPECT_EQ(tells(1, lab.config.taken_after), 1U);
  EXPECT_EQ(tells(1, lab.config.taken_after), 1U) << "whoever waits for each TAKEN is not kept waiting";
  EXPECT_EQ(tells(3, lab.config.taken_after), 1U);
  EXPECT_EQ(tells(3, lab.config.taken_after), 0U);
  EXPECT_EQ(tells(0, lab.config.taken_flow), 1U);
  EXPECT_EQ(tells(static_cast<int>(lab.config.taken_every), Duration{0}), 1U) << "a fast flow does not wait";
}

TEST(CastLedger, AnAwaitedCastIsAcknowledgedAtOnce) {
  Ledger lab;
  lab.receive(0, wire::cast_awaited);

  EXPECT_THAT(lab.fx.sends(), testing::SizeIs(1));
}

TEST(CastLedger, APatientCastIsAcknowledgedLateOrWithAnotherFrame) {
  Ledger lab;
  lab.receive(0, wire::cast_patient);
  lab.pass(lab.config.taken_patient - milliseconds{1});
  EXPECT_THAT(lab.fx.sends(), testing::IsEmpty());
  lab.pass(milliseconds{1});
  EXPECT_THAT(lab.fx.sends(), testing::SizeIs(1));

  lab.fx.clear();
  lab.receive(0, wire::cast_patient);
  lab.fx.send(LinkId{2}, Flow::control, wire::Mesh{});
  lab.ledger.tell_with_other_frames(lab.fx);
  EXPECT_THAT(lab.fx.sends(), testing::SizeIs(1));
  lab.fx.send(lab.link.id, Flow::control, wire::Mesh{});
  lab.ledger.tell_with_other_frames(lab.fx);
  EXPECT_THAT(lab.fx.sends(), testing::SizeIs(3));
  EXPECT_EQ(lab.ledger.next_deadline(), never);
}

TEST(CastLedger, AHoleEndsThePatienceOfTheReceiver) {
  Ledger lab;
  lab.receive(1, wire::cast_patient);
  lab.receive(3, wire::cast_patient);
  lab.pass(lab.config.taken_after);

  EXPECT_THAT(lab.fx.sends(), testing::SizeIs(1));
}

TEST(CastLedger, AQuestionCoversTheCastsThatItHasOvertaken) {
  Ledger lab;
  lab.receive(1, wire::cast_patient);
  lab.ledger.on_asked(lab.link.id, 2, lab.fx);
  EXPECT_THAT(lab.fx.sends(), testing::SizeIs(1));
  lab.receive(2, wire::cast_patient);
  EXPECT_THAT(lab.fx.sends(), testing::SizeIs(2));
  lab.receive(3, wire::cast_patient);
  EXPECT_THAT(lab.fx.sends(), testing::SizeIs(2));
}

TEST(CastLedger, APatientDutyDelaysNoTakeoverOfAnUrgentOne) {
  Ledger lab;
  ASSERT_TRUE(lab.send_last_hop());
  lab.pass(lab.config.taken_patient);
  EXPECT_THAT(lab.given, testing::IsEmpty());
  lab.taken(1);

  ASSERT_TRUE(lab.send_last_hop());
  lab.send(1);
  lab.pass(lab.config.taken_min);
  EXPECT_THAT(lab.given, testing::SizeIs(2));
}

TEST(CastLedger, OnlyAFewUnawaitedCastsToAPeerOfThisReleaseArePatient) {
  Ledger lab, older;
  older.link.flags &= ~std::uint32_t{wire::flag_patient};
  EXPECT_FALSE(older.send_last_hop());
  EXPECT_FALSE(lab.send_last_hop(wire::cast_awaited));
  for (std::size_t i = 1; i < lab.config.patient_casts_max; ++i) EXPECT_TRUE(lab.send_last_hop());
  EXPECT_FALSE(lab.send_last_hop());
}

TEST(CastLedger, ALateTakenStillCountsForThePublisher) {
  Ledger lab;
  lab.send(1);
  lab.send(2);

  lab.pass(lab.config.taken_max);

  EXPECT_THAT(lab.taken(1), testing::ElementsAre(1));
  EXPECT_THAT(lab.taken(2), testing::ElementsAre(2));
}

TEST(CastLedger, ABrokenLinkGivesOnWhatWasNotGivenOnBefore) {
  Ledger lab;
  lab.send(1);
  lab.pass(lab.config.taken_min);
  lab.send(2);
  std::vector<Duty> lost;

  lab.ledger.on_link_down(lab.link.id, lost);

  ASSERT_THAT(lost, testing::SizeIs(1));
  EXPECT_EQ(lost[0].hops, 2);
}

TEST(CastLedger, ATakenForMoreThanWasSentIsALie) {
  Ledger lab;
  lab.send(1);

  EXPECT_FALSE(lab.ledger.on_taken(lab.link.id, {2, {}}, lab.given, [](Duty&&) {}));
}

TEST(CastLedger, TakenIsToldInTimeOrAfterManyCasts) {
  Ledger lab;

  lab.receive();
  EXPECT_THAT(lab.fx.sends(), testing::IsEmpty());
  lab.pass(lab.config.taken_after);
  EXPECT_THAT(lab.fx.sends(), testing::SizeIs(1));
  lab.fx.clear();
  for (std::uint32_t i = 0; i < lab.config.taken_every; ++i) lab.receive();

  EXPECT_THAT(lab.fx.sends(), testing::SizeIs(1));
}

TEST(CastLedger, WhatFoundNoRoomIsToldAndGoesToAnother) {
  Ledger lab;
  for (int i = 1; i <= 5; ++i) lab.send(static_cast<std::uint8_t>(i));

  EXPECT_THAT(lab.taken(4, {{2, 3}}), testing::ElementsAre(1, 4));

  ASSERT_THAT(lab.given, testing::SizeIs(2));
  EXPECT_EQ(lab.given[0].hops, 2);
  EXPECT_THAT(lab.taken(5), testing::ElementsAre(5)) << "what comes behind counts for itself";
}

TEST(CastLedger, TellsWhichNumbersDidNotCome) {
  Ledger lab;
  for (const std::uint64_t number : {1, 6, 3, 2, 9}) lab.receive(number);  // 2 and 3 by a slower flow

  lab.pass(lab.config.taken_flow);

  ASSERT_THAT(lab.fx.sends(), testing::SizeIs(1));
  wire::Taken told;
  ASSERT_TRUE(wire::decode(lab.fx.envelope(lab.fx.sends()[0]), told));
  EXPECT_EQ(told.upto, 9U);
  ASSERT_EQ(told.missing.size(), 2U);
  EXPECT_EQ(told.missing[0].first, 4U);
  EXPECT_EQ(told.missing[0].last, 5U);
  EXPECT_EQ(told.missing[1].first, 7U);
}

TEST(CastLedger, AChildThatLaggedCountsAgainOnceItHasRoom) {
  Ledger lab;
  for (std::size_t i = 0; i < lab.config.outstanding_max; ++i) lab.send(0);
  lab.pass(lab.config.taken_max);
  ASSERT_FALSE(lab.ledger.may_send(lab.link.id));

  lab.ledger.on_lag_ended(lab.link.id);

  EXPECT_TRUE(lab.ledger.may_send(lab.link.id));
}

TEST(CastLedger, SoManyOutstandingAndNoMore) {
  Ledger lab;
  for (std::size_t i = 0; i + 1 < lab.config.outstanding_max; ++i) lab.send(0);
  EXPECT_TRUE(lab.ledger.may_send(lab.link.id));

  lab.send(0);

  EXPECT_FALSE(lab.ledger.may_send(lab.link.id));
}

TEST(CastLedger, OnlyItsOwnTopicShowsThatAnOvertakenCastWasDropped) {
  Ledger sender{true}, receiver{true};
  const auto arrives = [&](std::uint64_t number) {
    receiver.receive(number);
    receiver.ledger.tell_all(receiver.fx);
    wire::TakenRuns message;
    EXPECT_TRUE(wire::decode(receiver.fx.envelope(receiver.fx.sends().back()), message));
    std::vector<int> taken;
    EXPECT_TRUE(sender.ledger.on_taken(sender.link.id, message, sender.given,
                                       [&](Duty&& duty) { taken.push_back(duty.hops); }));
    sender.ledger.check_invariants();
    return taken;
  };
  for (std::uint8_t i = 1; i <= 4; ++i) sender.send(i, i < 4 ? 7 : 8);

  EXPECT_THAT(arrives(4), testing::ElementsAre(4));
  EXPECT_THAT(arrives(1), testing::ElementsAre(1));
  EXPECT_THAT(sender.given, testing::IsEmpty());
  EXPECT_THAT(arrives(3), testing::ElementsAre(3));
  EXPECT_THAT(sender.given, testing::ElementsAre(testing::Field(&Duty::hops, 2)));
}

TEST(CastLedger, AQuietTopicMayUseALinkThatAnotherHasFilled) {
  for (const bool interleaves : {false, true}) {
    Ledger lab{interleaves};
    for (std::size_t i = 0; i < lab.config.outstanding_max; ++i) lab.send(0, 7);
    EXPECT_FALSE(lab.ledger.may_send(lab.link, TopicTag{7}));
    EXPECT_EQ(lab.ledger.may_send(lab.link, TopicTag{8}), interleaves);
  }
}

}  // namespace
}  // namespace boato
