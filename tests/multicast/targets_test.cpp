// SPDX-License-Identifier: Apache-2.0
// Events for some members of a topic where all others go to everybody.
#include "overlay/multicast/selective/picking.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/target.hpp"
#include "tests/multicast/lab.hpp"

#include <array>

namespace boato::lab {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

class Targets : public ::testing::Test {
 protected:
  void gather(std::size_t peers, const std::optional<Contract>& contract = {}) {
    lab = std::make_unique<Lab>(peers);
    said.resize(peers);
    for (std::size_t i = 1; i < peers; ++i) tag = lab->open(i, Use::subscribe, contract);
    lab->open(0, Use::publish, contract);
    ASSERT_TRUE(lab->gather(tag));
    lab->pass(seconds{2});
    lab->sent.clear();
  }
  void say(std::size_t peer, std::int64_t a) {
    const Attribute says{"a", a};
    said[peer].resize(64);
    said[peer].resize(*wire::encode_attributes(std::span{&says, 1}, said[peer]));
    lab->at(peer).self.attributes = said[peer];
    lab->at(peer).core->on_attributes(lab->now());
    lab->settle(peer);
  }
  void publish(Bytes target, std::string_view payload) {
    std::array<std::byte, 512> room;
    wire::EventView event;
    event.payload = bytes(payload);
    event.flags = target.empty() ? 0U : wire::event_for_some;
    wire::EventExt ext;
    ext.target = target;
    event.ext = Bytes{room}.first(*wire::encode_ext(ext, room));
    wire::BatchBuilder batch{lab->slabs().take(1024)};
    ASSERT_TRUE(batch.add(event));
    ASSERT_TRUE(lab->at(0).core->publish(lab->now(), tag, batch, Seq{++lab->at(0).published}));
    lab->settle(0);
  }
  void publish_to(std::vector<std::size_t> peers, std::string_view payload) {
    std::vector<PeerId> keys;
    for (const std::size_t i : peers) keys.push_back(lab->at(i).self.id);
    publish(wire::encode_target(keys, room_), payload);
  }
  void publish_where(std::string_view where, std::string_view payload) {
    publish(wire::encode_target(where, room_), payload);
  }
  std::vector<std::string> got(std::size_t peer) {
    std::vector<std::string> out;
    for (const Got& g : lab->at(peer).got) out.push_back(g.payload);
    return out;
  }
  std::vector<std::size_t> who_got(std::string_view payload) {
    std::vector<std::size_t> out;
    for (std::size_t i = 0; i < lab->size(); ++i)
      if (times(lab->at(i), payload) > 0) out.push_back(i);
    return out;
  }

  std::unique_ptr<Lab> lab;
  std::vector<std::vector<std::byte>> said;
  std::array<std::byte, wire::target_bytes_max> room_{};
  TopicTag tag{};
};

TEST_F(Targets, OneMemberIsSentWhatIsForItAlone) {
  gather(12);
  publish_to({5}, "five");
  lab->pass(milliseconds{10});

  EXPECT_THAT(who_got("five"), ElementsAre(5));
  EXPECT_EQ(lab->sent[wire::Kind::cast], 0U);
  EXPECT_EQ(lab->sent[wire::Kind::cast_to], 1U);
}

TEST_F(Targets, TheNextEventForAllIsNotHeldUpByWhatWasForOne) {
  gather(12);
  lab->drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::vouch; };
  publish({}, "before");
  publish_to({5}, "five");
  publish({}, "after");
  lab->pass(milliseconds{10});

  for (std::size_t i = 1; i < 12; ++i)
    EXPECT_EQ(got(i), i == 5 ? (std::vector<std::string>{"before", "five", "after"})
                             : (std::vector<std::string>{"before", "after"}));
}

TEST_F(Targets, MembersAreMeantByWhatTheySay) {
  gather(12);
  for (std::size_t i = 1; i < 12; ++i) say(i, static_cast<std::int64_t>(i));
  lab->pass(seconds{2});
  publish_where("a >= 4 AND a < 6", "some");
  publish_where("a < 11", "nearly all");
  lab->pass(seconds{1});

  EXPECT_THAT(who_got("some"), ElementsAre(4, 5));
  EXPECT_EQ(who_got("nearly all").size(), 10U);
}

TEST_F(Targets, WhoSaysSomethingElseIsSentWhatComesAfterIt) {
  gather(12);
  for (std::size_t i = 1; i < 12; ++i) say(i, static_cast<std::int64_t>(i));
  lab->pass(seconds{2});
  lab->drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::vouch; };
  publish_where("a = 4", "one");
  say(7, 4);
  lab->pass(seconds{2});
  lab->drop = {};
  publish_where("a = 4", "two");
  lab->pass(seconds{30});

  EXPECT_THAT(who_got("one"), ElementsAre(4));  // though 7 asks for it late, and says the right thing by then
  EXPECT_THAT(who_got("two"), ElementsAre(4, 7));
}

TEST_F(Targets, AnOutdatedRosterEntryHidesNoEvent) {
  gather(12);
  lab->drop = [](const Lab::Packet& packet, wire::Kind kind) {
    return packet.to == 0 && kind >= wire::Kind::roster_join && kind <= wire::Kind::roster_gather;
  };
  say(7, 4);
  lab->pass(seconds{2});
  publish_where("a = 4", "targeted");
  publish({}, "for all");
  lab->pass(seconds{10});

  EXPECT_THAT(got(7), ElementsAre("targeted", "for all"));
}

TEST_F(Targets, WhatIsLostOnItsWayIsFetched) {
  gather(12);
  lab->drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::cast_to; };
  publish_to({5}, "five");
  lab->pass(milliseconds{5});
  lab->drop = {};
  lab->pass(seconds{10});

  EXPECT_THAT(who_got("five"), ElementsAre(5));
}

TEST_F(Targets, WhoDoesNotTakeAnEventForAnyoneIsTold) {
  gather(8);
  lab->kill(3, false);
  publish_to({3, 4}, "any");
  publish_to({4}, "four");
  lab->pass(seconds{2});

  std::vector<std::uint64_t> untaken;
  for (const TopicNotice& n : lab->at(0).notices)
    if (n.kind == TopicNotice::Kind::untaken) untaken.push_back(n.number);
  EXPECT_THAT(untaken, ElementsAre(1));
  EXPECT_THAT(who_got("any"), IsEmpty());  // published again by whoever publishes
  EXPECT_THAT(who_got("four"), ElementsAre(4));
}

TEST_F(Targets, AMemberThatWaitsForAnEarlierEventPassesAnAnycastOn) {
  gather(8);
  lab->drop = [&](const Lab::Packet& packet, wire::Kind kind) {
    return packet.to == 3 && (kind == wire::Kind::cast || kind == wire::Kind::repair);
  };
  publish({}, "all");
  lab->pass(milliseconds{5});
  publish_to({3, 4}, "any");
  publish_to({3}, "last candidate");
  lab->pass(milliseconds{5});
  const auto is_untaken = [](const TopicNotice& notice) { return notice.kind == TopicNotice::Kind::untaken; };
  EXPECT_EQ(std::ranges::count_if(lab->at(0).notices, is_untaken), 1);

  lab->drop = {};
  lab->pass(seconds{10});
  EXPECT_THAT(got(3), ElementsAre("all", "last candidate"));
  for (const GapNotice& gap : lab->at(3).gaps) EXPECT_EQ(gap.reason, GapReason::not_for_you);
}

TEST_F(Targets, ADeclinedAnycastCausesNoFurtherOne) {
  gather(8);
  lab->drop = [&](const Lab::Packet& packet, wire::Kind kind) {
    return packet.to == 3 && kind == wire::Kind::cast;
  };
  publish({}, "all");
  lab->pass(milliseconds{5});
  publish_to({3, 4}, "declined");
  // The member gets the missing event, but does not learn that the declined one was withdrawn.
  lab->drop = [&](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::vouched; };
  lab->pass(seconds{5});
  ASSERT_THAT(got(3), ElementsAre("all"));

  publish_to({3, 4}, "taken");
  lab->pass(milliseconds{5});
  lab->drop = {};
  lab->pass(seconds{10});
  EXPECT_THAT(got(3), ElementsAre("all", "taken"));
}

TEST_F(Targets, ReceiversChooseInTopicsThatGoToAll) {
  Contract causal;
  causal.order = Order::causal;
  gather(6, causal);
  publish_to({5}, "five");
  publish({}, "all");
  lab->pass(seconds{1});

  EXPECT_THAT(who_got("five"), ElementsAre(5));
  EXPECT_EQ(who_got("all").size(), 5U);
}

TEST_F(Targets, OneOfThoseThatWantAnEventIsPicked) {
  gather(8);
  for (std::size_t i = 1; i < 8; ++i) say(i, static_cast<std::int64_t>(i));
  lab->pass(seconds{2});
  const auto keys = lab->at(0).core->pick(tag, Pick::random, "a >= 3 AND a < 5", {});

  EXPECT_THAT(keys, UnorderedElementsAre(lab->at(3).self.id, lab->at(4).self.id));
  EXPECT_EQ(lab->at(0).core->meant(tag, "a > 5", {}), 2U);
  EXPECT_EQ(lab->at(0).core->meant(tag, "a > 7", {}), 0U);
}

TurnCandidate candidate(std::uint8_t name) {
  TurnCandidate c;
  c.id.raw[0] = name;
  return c;
}

TEST(InTurn, TheNearestComesFirstAndSuspectsLast) {
  std::vector<TurnCandidate> all;
  for (std::uint8_t i = 1; i <= 4; ++i) all.push_back(candidate(i));
  all[0].rtt = milliseconds{50};
  all[1].rtt = milliseconds{5};
  all[2].metres = 100;
  all[3].rtt = milliseconds{1};
  all[3].suspected = true;
  Rng rng{1};
  EXPECT_THAT(in_turn(all, Pick::nearest, rng), ElementsAre(all[1].id, all[0].id, all[2].id));
}

TEST(InTurn, LoadIsSpreadOverTheThreeThatHaveLeast) {
  std::vector<TurnCandidate> all;
  for (std::uint8_t i = 1; i <= 6; ++i) all.push_back(candidate(i)), all.back().load = i;
  Rng rng{1};
  std::map<PeerId, int> times;
  for (int i = 0; i < 300; ++i) ++times[in_turn(all, Pick::least_loaded, rng).front()];
  EXPECT_EQ(times.size(), 3U);
  for (const auto& [id, n] : times) EXPECT_TRUE(id.raw[0] <= 3 && n > 60) << n;
}

}  // namespace
}  // namespace boato::lab
