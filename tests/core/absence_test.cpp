// SPDX-License-Identifier: Apache-2.0
// A subscriber that may have missed events, whose numbers nobody can name, gets a gap with a period.
#include "tests/core/guest_runs.hpp"
#include "tests/core/lifecycle_lab.hpp"
#include "tests/multicast/market.hpp"

namespace boato::lab {
namespace {

bool has_period_gap(const Lab::Peer& peer) { return was_told(peer, TopicNotice::Kind::absent); }

void cut_off(Lab& lab, std::size_t peer) {
  lab.can_dial = [peer](std::size_t from, std::size_t to) { return from != peer && to != peer; };
  lab.drop = [peer](const Lab::Packet& packet, wire::Kind) {
    return packet.from == peer || packet.to == peer;
  };
}

void reconnect(Lab& lab) {
  lab.can_dial = {};
  lab.drop = {};
}

void stop_cleanly(Lab& lab, std::size_t peer) {
  lab.at(peer).core->leave(lab.now());
  lab.settle(peer);
  lab.pass(milliseconds{100});
  lab.kill(peer);
}

using FilteredAbsence = Market;

TEST_F(FilteredAbsence, APublisherThatEndsCausesNoGap) {
  gather(10, own_number);
  publish(2);
  lab->pass(seconds{3});
  publish(3);
  lab->pass(milliseconds{50});

  stop_cleanly(*lab, 0);
  lab->pass(minutes{3});

  for (std::size_t peer = 1; peer < 10; ++peer) EXPECT_FALSE(has_period_gap(lab->at(peer))) << peer;
}

TEST_F(FilteredAbsence, APublisherDiesBeforeItLearnsOfAWiderFilter) {
  gather(10, own_number);
  publish(2);
  lab->pass(seconds{10});
  lab->drop = [](const Lab::Packet& packet, wire::Kind) { return packet.to == 0; };
  want(2, "x = 2 OR x = 77");
  lab->pass(milliseconds{100});

  publish(77);
  lab->dials_refused = true;  // A silent publisher would be awaited.
  lab->kill(0);
  lab->pass(minutes{3});

  EXPECT_EQ(numbers(2).size(), 1U);
  EXPECT_TRUE(has_period_gap(lab->at(2)));
}

TEST_F(FilteredAbsence, AMemberReturnsLongAfterThePublisherHasDied) {
  gather(10, [](std::size_t i) { return i == 9 ? std::string{"TRUE"} : own_number(i); });
  cut_off(*lab, 2);
  publish(2);
  lab->pass(seconds{5});
  lab->kill(0);
  lab->pass(minutes{2});

  reconnect(*lab);
  lab->pass(minutes{3});

  EXPECT_TRUE(has_period_gap(lab->at(2)) || numbers(2).size() == 1);
  EXPECT_FALSE(has_period_gap(lab->at(3)));
}

TEST(Absence, TheFirstSubscriberGetsNoGapForEventsThatExpiredBeforeIt) {
  Lab lab{overlay_size};
  lab.pass(seconds{5});
  const TopicTag tag = lab.open(0, Use::publish, Contract{.retain_for = seconds{1}});
  for (const std::size_t publisher : {1U, 2U}) lab.open(publisher, Use::publish);
  ASSERT_TRUE(lab.gather(tag));
  for (const std::size_t publisher : {0U, 1U, 2U}) lab.publish(publisher, tag, "old");
  lab.pass(minutes{5});

  lab.open(3, Use::subscribe);
  lab.pass(minutes{3});

  EXPECT_FALSE(has_period_gap(lab.at(3)));
  EXPECT_THAT(lab.at(3).gaps, testing::IsEmpty());
}

TEST(Absence, APatternLearnsOfATopicAfterItsPublisherHasLeft) {
  Lab lab{overlay_size};
  lab.pass(seconds{5});
  ASSERT_TRUE(lab.at(1).core->subscribe_pattern(lab.now(), "#"));
  lab.drop = [](const Lab::Packet& packet, wire::Kind kind) {
    return packet.to == 1 && kind != wire::Kind::ping && kind != wire::Kind::pong;
  };
  const TopicTag tag = lab.open(2, Use::publish);
  ASSERT_TRUE(lab.gather(tag));
  lab.publish(2, tag, "missed");
  lab.pass(seconds{6});
  stop_cleanly(lab, 2);

  reconnect(lab);
  lab.pass(seconds{50});

  EXPECT_EQ(times(lab.at(1), "missed"), 0U);
  EXPECT_TRUE(has_period_gap(lab.at(1)));
}

TEST(Absence, APatternThatBeginsOfflineMissesTheOnlyHolderOfAGuestsEvent) {
  Lab lab{overlay_size};
  lab.pass(seconds{5});
  const std::size_t device = overlay_size;
  cut_off(lab, device);
  ASSERT_EQ(lab.add(), device);
  ASSERT_TRUE(lab.at(device).core->subscribe_pattern(lab.now(), "#"));
  const TopicTag tag = lab.open(1, Use::subscribe);
  lab.open(0, Use::publish);
  lab.pass(seconds{3});
  lab.kill(2);
  lab.start_guest(2, 2);
  lab.pass(seconds{1});
  lab.open(2, Use::publish);
  lab.pass(seconds{1});
  lab.publish(2, tag, "missed");
  lab.pass(seconds{1});
  ASSERT_EQ(times(lab.at(1), "missed"), 1U);
  stop_cleanly(lab, 2);
  stop_cleanly(lab, 1);
  lab.pass(seconds{5});

  reconnect(lab);
  lab.pass(minutes{1});

  EXPECT_EQ(times(lab.at(device), "missed"), 0U);
  EXPECT_TRUE(has_period_gap(lab.at(device)));
}

TEST(Absence, TwoMembersJoinWithoutMeetingAndThePublisherLeaves) {
  Lab lab{overlay_size};
  lab.pass(seconds{5});
  lab.drop = [](const Lab::Packet&, wire::Kind kind) {
    return kind >= wire::Kind::roster_join && kind <= wire::Kind::roster_gather;
  };
  const TopicTag tag = lab.open(1, Use::subscribe);
  ASSERT_TRUE(lab.gather(tag));
  lab.open(2, Use::publish);
  ASSERT_TRUE(lab.gather(tag));
  lab.publish(2, tag, "missed");
  stop_cleanly(lab, 2);

  reconnect(lab);
  lab.pass(seconds{30});

  EXPECT_EQ(times(lab.at(1), "missed"), 0U);
  EXPECT_TRUE(has_period_gap(lab.at(1)));
}

// Whether a subscriber gets a gap after so many guests have published during its absence.
bool has_gap_after_guests(std::uint32_t guests) {
  CoreConfig config;
  config.streams.streams_max = 16;
  GuestRuns runs{config, Contract{.reliability = Reliability::uniform, .replicas = 1}};
  const auto& replicas = runs.lab.at(0).core->directory().find(runs.tag)->replicas;
  const std::size_t reader = replicas.has(runs.lab.at(2).self.id) ? 1 : 2;
  cut_off(runs.lab, reader);
  runs.lab.pass(seconds{30});
  for (std::uint32_t key = 0; key < guests; ++key) EXPECT_TRUE(runs.run(key)) << key;

  reconnect(runs.lab);
  runs.lab.pass(minutes{3});
  return std::ranges::any_of(runs.lab.at(reader).notices, [&](const TopicNotice& notice) {
    return notice.kind == TopicNotice::Kind::absent && notice.topic == runs.tag;
  });
}

TEST(Absence, MoreStreamsBeginDuringAnAbsenceThanMembersAdvertise) {
  EXPECT_FALSE(has_gap_after_guests(4));
  EXPECT_TRUE(has_gap_after_guests(40));
}

TEST(Absence, AFarewellThatArrivesLateStillCausesAGap) {
  Lab lab{overlay_size};
  lab.pass(seconds{5});
  const TopicTag tag = lab.open(1, Use::subscribe);
  ASSERT_TRUE(lab.gather(tag));
  lab.drop = [](const Lab::Packet& packet, wire::Kind kind) {
    return packet.to == 1 && (kind == wire::Kind::topic_push ||
                              (kind >= wire::Kind::roster_join && kind <= wire::Kind::roster_gather));
  };
  lab.open(2, Use::publish);
  ASSERT_TRUE(lab.gather(tag));
  lab.publish(2, tag, "missed");
  stop_cleanly(lab, 2);
  lab.pass(minutes{1});
  ASSERT_FALSE(has_period_gap(lab.at(1)));

  reconnect(lab);
  lab.pass(minutes{5});
  EXPECT_EQ(times(lab.at(1), "missed"), 0U);
  EXPECT_TRUE(has_period_gap(lab.at(1)));
}

// Peer 1 is suspended while peer 2 publishes with a receipt and crashes. Peer 3 is a member without events.
bool has_gap_after_suspension(Duration length, bool knew_publisher) {
  Lab lab{4};
  lab.pass(seconds{5});
  const TopicTag tag = lab.open(3, Use::publish);
  EXPECT_TRUE(lab.gather(tag));
  lab.pass(seconds{1});
  lab.open(1, Use::subscribe);
  if (knew_publisher) lab.open(2, Use::publish);
  lab.pass(seconds{15});

  lab.at(1).up = false;
  if (!knew_publisher) lab.open(2, Use::publish);
  lab.pass(length);
  lab.publish(2, tag, "missed");
  lab.pass(milliseconds{100});
  EXPECT_FALSE(lab.at(2).taken.empty());
  lab.kill(2);
  lab.dials_refused = true;
  lab.at(1).up = true;
  for (const std::size_t other : {0U, 2U, 3U})
    if (const LinkInfo* link = lab.at(1).core->links().find(lab.at(other).self.id))
      lab.at(1).core->on_link_down(lab.now(), link->id, CloseReason::cut);
  lab.settle(1);
  lab.pass(minutes{1});
  return has_period_gap(lab.at(1));
}

TEST(Absence, ASuspensionBarelyOutlastsTheFailureDetection) {
  EXPECT_TRUE(has_gap_after_suspension(seconds{4}, true));
}

TEST(Absence, TheRosterStillListsAnUnseenPublisherThatHasCrashed) {
  EXPECT_TRUE(has_gap_after_suspension(seconds{12}, false));
}

}  // namespace
}  // namespace boato::lab
