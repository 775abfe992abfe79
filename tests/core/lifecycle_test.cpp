// SPDX-License-Identifier: Apache-2.0
// Creation, replacement and removal of topics, on whole cores in virtual time.
#include "tests/core/lifecycle_lab.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>

namespace boato::lab {
namespace {

class GivingWay : public ::testing::TestWithParam<Order> {};

TEST_P(GivingWay, SubscribersMoveAndTheStreamContinues) {
  Lab lab{overlay_size};
  const TopicTag tag = use_implicit_topic(lab);
  const Contract declared{.order = GetParam(), .retain_for = minutes{20}};

  EXPECT_EQ(lab.open(3, Use::publish, declared), tag);
  for (int i = 0; i < 20; ++i) {
    lab.publish(2, tag, "during");
    lab.pass(milliseconds{1});
  }
  lab.pass(seconds{10});
  lab.publish(2, tag, "last");
  lab.pass(seconds{2});

  EXPECT_TRUE(was_told(lab.at(1), TopicNotice::Kind::moved));
  EXPECT_EQ(lab.at(1).core->topic(tag)->contract, declared);
  std::vector<std::uint64_t> ids = ids_of(lab.at(1));
  std::ranges::sort(ids);
  if (wire::is_total(GetParam())) ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  ASSERT_EQ(ids.size(), 22U);
  for (std::uint64_t seq = 1; seq <= ids.size(); ++seq) {
    EXPECT_EQ(ids[seq - 1], seq);
    EXPECT_TRUE(has_receipt(lab.at(2), seq)) << seq;
  }
}

INSTANTIATE_TEST_SUITE_P(Orders, GivingWay,
                         ::testing::Values(Order::none, Order::fifo, Order::causal, Order::total));

TEST(Lifecycle, EventsOfAPublisherThatMissedTheDeclarationReachItsReplicas) {
  Lab lab{overlay_size};
  lab.pass(seconds{5});
  hold_back_gossip(lab);
  const TopicTag tag = lab.open(2, Use::publish);
  lab.publish(2, tag, "early");
  lab.pass(seconds{1});
  lab.open(1, Use::subscribe, Contract{.order = Order::total});
  lab.pass(seconds{1});

  lab.drop = nullptr;
  lab.pass(seconds{30});

  EXPECT_EQ(times(lab.at(1), "early"), 1U);
  EXPECT_TRUE(std::ranges::any_of(lab.at(2).taken,
                                  [](const TakenNotice& t) { return t.replicas == 3 && t.stored(); }));
}

TEST(Lifecycle, AReplicaThatIsLeavingDoesNotJoinAgainForALateSubscriber) {
  Lab lab{1};
  const TopicTag tag = lab.open(0, Use::publish, Contract{.order = Order::total});
  lab.at(0).core->leave(lab.now());

  lab.open(0, Use::subscribe);

  EXPECT_EQ(lab.at(0).core->roster(tag), nullptr);
}

TEST(Lifecycle, OwnEventsAreNotDeliveredAgainWhenTheirTopicGivesWay) {
  Lab lab{1};
  const TopicTag tag = lab.open(0, Use::subscribe);
  lab.open(0, Use::publish);
  lab.publish(0, tag, "x");

  lab.open(0, Use::publish, Contract{.order = Order::none});
  lab.pass(seconds{5});

  EXPECT_EQ(times(lab.at(0), "x"), 1U);
}

TEST(Lifecycle, AnOrderedTopicIsAcceptedOnlyWhenAllItsVotersHaveIt) {
  Lab lab{3};
  lab.pass(seconds{5});
  lab.kill(2, false);

  const TopicTag tag = lab.open(0, Use::publish, Contract{.order = Order::total});
  lab.pass(seconds{1});

  ASSERT_EQ(lab.at(0).core->topic(tag)->members, 2U);
  EXPECT_FALSE(lab.at(0).core->topic_accepted(tag));
}

TEST(Lifecycle, AnOrderedTopicIsAcceptedWithoutAProgramThatEndedDuringItsCreation) {
  Lab lab{3};
  lab.pass(seconds{5});
  lab.kill(2, false);
  const TopicTag tag = lab.open(0, Use::publish, Contract{.order = Order::total});

  lab.kill(2);
  lab.pass(seconds{1});

  EXPECT_TRUE(lab.at(0).core->topic_accepted(tag));
}

TEST(Lifecycle, MembersMeetAlthoughTheOnlyContactIsLinkedAndNoMemberAnyMore) {
  Lab lab{overlay_size};
  lab.pass(seconds{5});
  const TopicTag tag = lab.open(0, Use::publish);
  lab.pass(seconds{1});
  hold_back_gossip(lab);
  lab.at(0).core->close_topic(lab.now(), tag, Use::publish);
  lab.settle(0);
  // The others never learn that the contact has left, as after a crash and a restart.
  lab.drop = [](const Lab::Packet& packet, wire::Kind kind) {
    return packet.from == 0 && kind >= wire::Kind::topic_push;
  };

  lab.open(1, Use::subscribe);
  ASSERT_TRUE(lab.gather(tag));
  lab.open(2, Use::publish);
  ASSERT_TRUE(lab.gather(tag));
  lab.publish(2, tag, "x");
  lab.pass(seconds{1});

  EXPECT_EQ(times(lab.at(1), "x"), 1U);
}

TEST(Lifecycle, OlderMembersMeetBehindAFullListOfDeadContacts) {
  Lab lab{overlay_size + contacts_max};
  lab.pass(seconds{5});
  TopicTag tag;
  for (std::size_t i = overlay_size; i < overlay_size + contacts_max; ++i) {
    lab.kill(i);
    lab.restart(i, 0);  // it is younger than the first peers now
    lab.pass(seconds{2});
    tag = lab.open(i, Use::subscribe);
    lab.pass(seconds{2});
  }
  for (std::size_t i = overlay_size; i < overlay_size + contacts_max; ++i) lab.kill(i);
  ASSERT_EQ(lab.at(1).core->directory().find(tag)->contacts.size(), contacts_max);

  lab.open(1, Use::subscribe);
  lab.pass(seconds{15});
  lab.open(2, Use::publish);
  lab.pass(seconds{15});
  lab.publish(2, tag, "x");
  lab.pass(seconds{1});

  EXPECT_EQ(times(lab.at(1), "x"), 1U);
}

TEST(Lifecycle, APublisherThatSubscribesWhileItJoinsGetsItsOwnLaterEvents) {
  Lab lab{overlay_size};
  lab.pass(seconds{5});
  const TopicTag tag = lab.open(0, Use::subscribe);
  lab.pass(seconds{1});
  lab.open(1, Use::publish);
  lab.publish(1, tag, "early");
  lab.open(1, Use::subscribe);
  ASSERT_TRUE(lab.gather(tag));

  lab.publish(1, tag, "late");
  lab.pass(seconds{2});

  EXPECT_EQ(times(lab.at(1), "late"), 1U);
}

TEST(Lifecycle, ASubscriberThatMissedTheDeclarationGetsItsFirstEvents) {
  Lab lab{overlay_size};
  lab.pass(seconds{5});
  lab.drop = [](const Lab::Packet& packet, wire::Kind) { return packet.from == 3 || packet.to == 3; };
  const TopicTag tag = lab.open(0, Use::publish, Contract{.retain_for = minutes{20}});
  lab.pass(milliseconds{100});
  lab.open(3, Use::subscribe);
  lab.open(1, Use::subscribe);
  lab.pass(milliseconds{500});
  lab.publish(0, tag, "x");
  lab.pass(milliseconds{100});

  lab.drop = nullptr;
  lab.pass(seconds{30});

  EXPECT_EQ(times(lab.at(3), "x"), 1U);
}

TEST(Lifecycle, MembersThatReopenATopicInTheSameInstantFindEachOther) {
  Lab lab{overlay_size};
  lab.pass(seconds{5});
  const Contract contract{.retain_for = minutes{20}};
  const TopicTag tag = lab.open(1, Use::subscribe, contract);
  lab.pass(seconds{1});
  lab.open(2, Use::subscribe, contract);
  lab.pass(seconds{1});

  for (const std::size_t i : {1U, 2U}) {
    lab.at(i).core->close_topic(lab.now(), tag, Use::subscribe);
    lab.open(i, Use::subscribe);
  }
  lab.pass(seconds{1});

  EXPECT_EQ(lab.at(1).core->topic(tag)->members, 2U);
  EXPECT_EQ(lab.at(2).core->topic(tag)->members, 2U);
}

TEST(Lifecycle, AMemberThatLeavesWhileItJoinsIsRemoved) {
  Lab lab{overlay_size};
  const TopicTag tag = use_implicit_topic(lab);
  const auto members = lab.at(1).core->topic(tag)->members;
  lab.drop = [](const Lab::Packet& packet, wire::Kind kind) {
    return packet.to == 3 && kind >= wire::Kind::roster_join && kind <= wire::Kind::roster_spread;
  };
  lab.open(3, Use::subscribe);
  lab.pass(milliseconds{200});
  ASSERT_EQ(lab.at(1).core->topic(tag)->members, members + 1);

  lab.at(3).core->close_topic(lab.now(), tag, Use::subscribe);
  lab.settle(3);
  lab.pass(milliseconds{500});

  EXPECT_EQ(lab.at(1).core->topic(tag)->members, members);
}

TEST(Lifecycle, APatternWithAFastClockGetsTheFirstEventOfANewTopic) {
  Lab lab{overlay_size};
  lab.pass(seconds{5});
  lab.at(1).self.started_us += std::chrono::microseconds{minutes{60}}.count();
  ASSERT_TRUE(lab.at(1).core->subscribe_pattern(lab.now(), "#"));

  lab.drop = [](const Lab::Packet& packet, wire::Kind) { return packet.to == 1; };
  const TopicTag tag = lab.open(2, Use::publish);
  lab.pass(milliseconds{100});
  lab.open(3, Use::subscribe);
  lab.pass(milliseconds{500});
  lab.publish(2, tag, "first");
  lab.pass(milliseconds{100});
  lab.drop = nullptr;
  lab.pass(seconds{30});

  EXPECT_EQ(times(lab.at(1), "first"), 1U);
}

TEST(Lifecycle, ATopicMovesWhileAnOrderChannelKeepsTheTableFull) {
  CoreConfig config;
  config.topics_max = 2;
  Lab lab{2, config};
  const TopicTag tag = lab.open(0, Use::subscribe);
  lab.open(0, Use::subscribe, Contract{.order = Order::total, .replicas = 1}, "ordered");
  lab.pass(seconds{5});
  const Contract declared{.retain_for = minutes{20}};

  lab.open(0, Use::publish, declared);

  EXPECT_EQ(lab.at(0).core->topic(tag)->contract, declared);
}

// The parameter is the subscriber that gets the event before the first move. The other one gets it from
// there.
class SecondMove : public ::testing::TestWithParam<std::size_t> {};

TEST_P(SecondMove, NoEventComesTwice) {
  const std::size_t early = GetParam(), late = 1 - early;
  Lab lab{overlay_size};
  lab.pass(seconds{5});
  bool is_declared = false;
  lab.drop = [&](const Lab::Packet& packet, wire::Kind kind) {
    return (packet.from == 3 && kind >= wire::Kind::topic_push && kind <= wire::Kind::name_answer) ||
           (packet.to == late && !packet.body.empty() && !is_declared);
  };
  const TopicTag tag = lab.open(3, Use::publish, Contract{.retain_for = minutes{20}});
  lab.pass(seconds{1});
  lab.open(0, Use::subscribe);
  lab.pass(seconds{1});
  lab.open(1, Use::subscribe);
  lab.pass(seconds{1});
  lab.open(2, Use::publish);
  lab.pass(seconds{5});
  lab.publish(2, tag, "once");
  lab.pass(seconds{1});
  lab.kill(2);
  lab.open(0, Use::publish, Contract{.retain_for = minutes{30}});
  lab.pass(milliseconds{100});
  is_declared = true;
  lab.pass(seconds{20});
  ASSERT_EQ(times(lab.at(late), "once"), 1U);

  lab.drop = {};
  lab.pass(minutes{2});

  EXPECT_EQ(std::ranges::count(lab.at(early).notices, TopicNotice::Kind::moved, &TopicNotice::kind), 2);
  EXPECT_EQ(times(lab.at(early), "once"), 1U);
}

INSTANTIATE_TEST_SUITE_P(Subscribers, SecondMove, ::testing::Values(0, 1));

TEST(Lifecycle, TwoDeclarationsStillConflict) {
  Lab lab{2};
  lab.pass(seconds{5});
  lab.open(0, Use::publish, Contract{});
  lab.pass(seconds{1});

  EXPECT_EQ(lab.at(1).core->open_topic(lab.now(), "t", Contract{.order = Order::none}, Use::publish).error(),
            Errc::conflict);
}

TEST(Lifecycle, ALookupFindsATopicThatGossipHasNotBrought) {
  Lab lab{2};
  lab.pass(seconds{5});
  hold_back_gossip(lab);
  lab.open(0, Use::publish, Contract{.order = Order::none});
  lab.drop = nullptr;
  ASSERT_EQ(lab.at(1).core->directory().find("t"), nullptr);

  const Time start = lab.now();
  while (!lab.at(1).core->look_up(lab.now(), "t")) {
    lab.settle(1);
    lab.pass(milliseconds{1});
  }

  EXPECT_NE(lab.at(1).core->directory().find("t"), nullptr);
  EXPECT_LT(lab.now() - start, milliseconds{10});
}

TEST(Lifecycle, ALookupBringsTheRemovalOfAnEarlierLife) {
  Lab lab{2};
  lab.pass(seconds{5});
  lab.open(0, Use::publish, Contract{});
  lab.pass(seconds{1});
  hold_back_gossip(lab);
  ASSERT_TRUE(lab.at(0).core->remove_topic(lab.now(), "t"));
  const TopicTag second = lab.open(0, Use::publish, Contract{});
  lab.pass(seconds{1});
  lab.drop = nullptr;

  while (!lab.at(1).core->look_up(lab.now(), "t")) {
    lab.settle(1);
    lab.pass(milliseconds{1});
  }

  EXPECT_EQ(lab.at(1).core->directory().find("t")->tag, second);
}

// Peer 0 has the topic "t". Its record does not reach the guest until a test clears `lab_.drop`.
class GuestLookup : public ::testing::Test {
 protected:
  GuestLookup() {
    lab_.pass(seconds{5});
    lab_.open(0, Use::publish, Contract{.order = Order::none});
    hold_back_gossip(lab_);
    lab_.add(wire::flag_guest);
    lab_.pass(seconds{5});
  }
  bool ends_within(Duration within) {
    for (const Time end = lab_.now() + within; lab_.now() < end; lab_.pass(milliseconds{100})) {
      if (lab_.at(guest).core->look_up(lab_.now(), "t")) return true;
      lab_.settle(guest);
    }
    return false;
  }
  void cut_links() {
    lab_.drop = [](const Lab::Packet&, wire::Kind) { return true; };
    lab_.can_dial = [](std::size_t, std::size_t) { return false; };
  }
  void expect_a_wait_through_an_outage() {
    cut_links();
    EXPECT_FALSE(ends_within(minutes{5}));
    EXPECT_TRUE(lab_.at(guest).core->links().all().empty());
    lab_.drop = nullptr;
    lab_.can_dial = nullptr;
    EXPECT_TRUE(ends_within(minutes{5}));
    EXPECT_NE(lab_.at(guest).core->directory().find("t"), nullptr);
  }

  static constexpr std::size_t guest = 1;
  Lab lab_{1};
};

TEST_F(GuestLookup, WaitsForARecordThatAnAnswerHasNamed) {
  EXPECT_FALSE(ends_within(minutes{1}));
  lab_.drop = nullptr;
  EXPECT_TRUE(ends_within(seconds{5}));
  EXPECT_NE(lab_.at(guest).core->directory().find("t"), nullptr);
}

TEST_F(GuestLookup, OutlastsALinkThatEndsBeforeTheAnswer) { expect_a_wait_through_an_outage(); }

TEST_F(GuestLookup, OutlastsALinkThatEndsBeforeTheRecord) {
  EXPECT_FALSE(ends_within(seconds{1}));
  expect_a_wait_through_an_outage();
}

TEST_F(GuestLookup, WaitsIfItBeginsDuringAnOutage) {
  cut_links();
  lab_.pass(minutes{5});
  ASSERT_TRUE(lab_.at(guest).core->links().all().empty());
  expect_a_wait_through_an_outage();
}

TEST_F(GuestLookup, DoesNotTakeAChangeForTheRecord) {
  EXPECT_FALSE(ends_within(seconds{1}));
  std::size_t changes = 0;
  lab_.drop = [&](const Lab::Packet& packet, wire::Kind kind) {
    changes += packet.to == guest && kind == wire::Kind::topic_push ? 1 : 0;
    return (packet.from == guest || packet.to == guest) &&
           (kind == wire::Kind::topic_fetch || kind == wire::Kind::directory_ranges);
  };
  const std::size_t contact = lab_.add();
  EXPECT_FALSE(ends_within(seconds{5}));
  lab_.open(contact, Use::subscribe);

  EXPECT_FALSE(ends_within(minutes{1}));
  EXPECT_GT(changes, 0U);
  lab_.drop = nullptr;
  EXPECT_TRUE(ends_within(seconds{5}));
  EXPECT_NE(lab_.at(guest).core->directory().find("t"), nullptr);
}

TEST(Lifecycle, ASilentNeighbourGivesALookupNoAnswer) {
  Lab lab{2};
  lab.pass(seconds{5});
  lab.kill(0, false);

  EXPECT_EQ(lab.at(1).core->ask_about(lab.now(), "t"), LookupState::pending);
  lab.settle(1);
  lab.pass(CoreConfig{}.name_lookup_within);
  EXPECT_EQ(lab.at(1).core->ask_about(lab.now(), "t"), LookupState::pending);
  lab.pass(minutes{1});
  EXPECT_EQ(lab.at(1).core->ask_about(lab.now(), "t"), LookupState::out_of_touch);
}

TEST(Lifecycle, ARemovalOutranksAnOlderDeclarationThatArrivesLate) {
  Lab lab{2};
  lab.pass(seconds{5});
  hold_back_gossip(lab);
  lab.open(0, Use::publish, Contract{});
  lab.pass(seconds{1});
  lab.open(1, Use::publish, Contract{});
  ASSERT_TRUE(lab.at(1).core->remove_topic(lab.now(), "t"));
  lab.settle(1);

  lab.drop = nullptr;
  lab.pass(seconds{60});

  EXPECT_EQ(lab.at(0).core->directory().find("t"), nullptr);
  EXPECT_EQ(lab.at(1).core->directory().find("t"), nullptr);
}

TEST(Lifecycle, RemovingAnImplicitTopicDoesNotRemoveItsDeclaredNamesake) {
  Lab lab{2};
  lab.pass(seconds{5});
  hold_back_gossip(lab);
  const TopicTag tag = lab.open(0, Use::publish, Contract{});
  lab.open(1, Use::publish);
  ASSERT_TRUE(lab.at(1).core->remove_topic(lab.now(), "t"));
  const TopicTag successor = lab.open(1, Use::subscribe);

  lab.drop = nullptr;
  lab.pass(seconds{60});

  ASSERT_NE(lab.at(1).core->directory().find("t"), nullptr);
  EXPECT_EQ(lab.at(1).core->directory().find("t")->tag, tag);
  EXPECT_FALSE(lab.at(1).core->topic(successor).has_value());
  EXPECT_FALSE(was_told(lab.at(0), TopicNotice::Kind::refused));
}

// Peer 1 removes an implicit topic and publishes to its next life. Then peer 0's declaration of the first
// life arrives.
void cross_removal_and_declaration(Lab& lab, const Contract& late = {}) {
  lab.pass(seconds{5});
  hold_back_gossip(lab);
  lab.open(0, Use::subscribe, late);
  lab.open(1, Use::publish);
  ASSERT_TRUE(lab.at(1).core->remove_topic(lab.now(), "t"));
  lab.publish(1, lab.open(1, Use::publish, Contract{}), "second life");
  lab.drop = nullptr;
  lab.pass(seconds{60});
}

TEST(Lifecycle, ARemovalEndsAllLivesOfAName) {
  Lab lab{2};
  cross_removal_and_declaration(lab);

  ASSERT_TRUE(lab.at(0).core->remove_topic(lab.now(), "t"));
  lab.settle(0);
  lab.pass(seconds{1});

  EXPECT_EQ(lab.at(0).core->directory().find("t"), nullptr);
  EXPECT_EQ(lab.at(1).core->directory().find("t"), nullptr);
}

TEST(Lifecycle, EventIdsContinueWhenALateDeclarationTakesTheNameBack) {
  Lab lab{2};
  cross_removal_and_declaration(lab);

  const TopicTag tag = lab.open(1, Use::publish);
  ASSERT_EQ(lab.at(1).core->last_published(tag), Seq{1});
  ASSERT_TRUE(lab.gather(tag));
  lab.publish(1, tag, "first life");
  lab.pass(seconds{10});

  EXPECT_TRUE(was_told(lab.at(0), TopicNotice::Kind::absent));  // the event of the second life
  EXPECT_EQ(ids_of(lab.at(0)), std::vector<std::uint64_t>{2});
}

TEST(Lifecycle, AUniformTopicDeliversAStreamThatContinuesFromAnotherLife) {
  Lab lab{2};
  cross_removal_and_declaration(lab, Contract{.reliability = Reliability::uniform});

  const TopicTag tag = lab.open(1, Use::publish);
  ASSERT_TRUE(lab.gather(tag));
  lab.publish(1, tag, "first life");
  lab.pass(seconds{10});

  EXPECT_EQ(ids_of(lab.at(0)), std::vector<std::uint64_t>{2});
}

TEST(Lifecycle, AVoterTakesNoLogFromAnotherDeclarationOfItsTopic) {
  Lab lab{1};
  const Contract ordered{.order = Order::total};
  const TopicTag tag = lab.open(0, Use::publish, ordered);
  lab.publish(0, tag, "numbered alone");
  hold_back_gossip(lab);
  lab.add();
  lab.add();
  lab.pass(seconds{5});

  lab.open(1, Use::publish, ordered);
  lab.pass(seconds{5});

  ASSERT_EQ(lab.at(1).core->topic(tag)->replicas.size(), 3U);
  EXPECT_EQ(lab.at(1).core->topic(tag)->order->log->generation, 0U);
}

TEST(Lifecycle, EventsOfAPublisherThatIsGoneCanBeRepairedAfterTheirTopicGaveWay) {
  Lab lab{overlay_size};
  const TopicTag tag = use_implicit_topic(lab);
  lab.open(3, Use::subscribe);
  ASSERT_TRUE(lab.gather(tag));
  lab.pass(seconds{1});
  lab.drop = [](const Lab::Packet& packet, wire::Kind kind) {
    return packet.to == 3 && (kind == wire::Kind::cast || kind == wire::Kind::repair);
  };
  lab.publish(2, tag, "second");
  lab.pass(milliseconds{100});
  lab.kill(2);
  lab.open(0, Use::publish, Contract{.order = Order::causal});
  lab.pass(milliseconds{100});

  lab.drop = nullptr;
  lab.pass(seconds{30});

  EXPECT_EQ(times(lab.at(3), "second"), 1U);
  EXPECT_EQ(times(lab.at(1), "second"), 1U);
}

}  // namespace
}  // namespace boato::lab
