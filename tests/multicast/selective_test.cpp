// SPDX-License-Identifier: Apache-2.0
// Events go to the members that want them, and each of those knows that it has everything.
#include "overlay/multicast/selective/recipients.hpp"
#include "overlay/wire/selective_messages.hpp"
#include "tests/multicast/market.hpp"

#include <array>

namespace boato::lab {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::IsSupersetOf;

TEST_F(Market, OnlyThoseThatWantAnEventAreSentIt) {
  gather(12, own_number);

  for (const std::int64_t x : {3, 4, 3, 7}) publish(x);
  lab->pass(seconds{1});

  EXPECT_THAT(numbers(3), ElementsAre(1, 3));
  EXPECT_THAT(numbers(4), ElementsAre(2));
  EXPECT_THAT(numbers(7), ElementsAre(4));
  EXPECT_EQ(lab->sent[wire::Kind::cast], 0U);
  for (std::size_t i : {1U, 2U, 5U}) EXPECT_THAT(lab->at(i).got, IsEmpty());
}

TEST_F(Market, AnEventWithoutAGapBeforeItNeedsNoQuestion) {
  gather(8, own_number);
  publish(2);
  lab->pass(seconds{3});
  lab->drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::vouch; };

  for (const std::int64_t x : {5, 5, 5, 2}) publish(x);
  lab->pass(milliseconds{20});

  EXPECT_THAT(numbers(2), ElementsAre(1, 5));
}

TEST_F(Market, WhatANumberBehindShowsToBeMissingIsFetched) {
  gather(8, own_number);
  publish(2);
  lab->pass(seconds{3});
  lab->drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::cast_to; };
  publish(2);
  lab->pass(milliseconds{10});
  lab->drop = {};

  publish(6);
  publish(2);
  lab->pass(seconds{1});

  EXPECT_THAT(numbers(2), ElementsAre(1, 2, 4));
}

TEST_F(Market, AMissingLastEventIsFetchedThoughNothingComesBehindIt) {
  gather(8, own_number);
  publish(2);
  lab->pass(seconds{3});
  lab->drop = [](const Lab::Packet&, wire::Kind kind) {
    return kind == wire::Kind::cast_to || kind == wire::Kind::taken;
  };
  publish(2);
  lab->pass(milliseconds{10});
  lab->drop = {};

  lab->pass(seconds{30});

  EXPECT_THAT(numbers(2), ElementsAre(1, 2));
}

TEST_F(Market, WhoChangesItsMindGetsAllThatItWantsFromThereOn) {
  gather(8, own_number);
  publish(2);
  lab->pass(seconds{3});
  lab->drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::roster_spread; };

  want(2, "x = 5");
  for (const std::int64_t x : {5, 2, 5}) publish(x);
  lab->pass(seconds{2});

  EXPECT_THAT(numbers(2), IsSupersetOf({2, 4}));  // and what was sent before it was heard
  EXPECT_EQ(lost(2), 0U);
}

TEST_F(Market, AClaimMadeForAnEarlierInterestCountsForNothing) {
  gather(8, own_number);
  publish(2);
  lab->pass(seconds{3});
  lab->drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::cast_to; };
  publish(5);  // is for peer 5
  lab->drop = {};
  publish(2);  // says to peer 2 that the one before was not for it: true of x = 2

  want(2, "x = 2 OR x = 5");
  lab->pass(seconds{2});

  EXPECT_THAT(numbers(2), ElementsAre(1, 2, 3));
}

TEST_F(Market, NarrowingIsToldLateAndWideningAtOnce) {
  gather(4, [](std::size_t i) { return i == 2 ? std::string{"x < 10"} : own_number(i); });
  const auto told = [&] {
    return std::string{lab->at(1).core->roster(tag)->find(lab->at(2).self.id)->interest_text()};
  };

  want(2, "x < 5");
  lab->pass(seconds{5});
  EXPECT_EQ(told(), "x < 10");
  lab->pass(seconds{6});
  EXPECT_EQ(told(), "x < 5");
  want(2, "x < 7");
  lab->pass(seconds{1});
  EXPECT_EQ(told(), "x < 7");
}

TEST_F(Market, ASmallTopicIsRoutedHoweverManyWantAnEvent) {
  gather(8, [](std::size_t i) { return i == 3 ? own_number(i) : std::string{"TRUE"}; });

  publish(1);
  lab->pass(seconds{1});

  EXPECT_EQ(lab->sent[wire::Kind::cast], 0U);
  EXPECT_EQ(lab->sent[wire::Kind::cast_to], 6U);
}

TEST_F(Market, WhatManyWantIsHandedToAll) {
  config.multicast.select_always = 0;
  gather(8, [](std::size_t i) { return i % 2 == 0 ? std::string{"x < 5"} : std::string{"x >= 5"}; });

  publish(1);
  lab->pass(seconds{1});

  EXPECT_GT(lab->sent[wire::Kind::cast], 0U);
  EXPECT_EQ(lab->sent[wire::Kind::cast_to], 0U);
}

TEST_F(Market, AStreamThatTurnsPlainLeavesNobodyInDoubt) {
  config.multicast.select_always = 0;
  gather(12, own_number);
  for (const std::int64_t x : {3, 4, 5}) publish(x);
  lab->pass(seconds{3});
  for (std::size_t i = 1; i < 12; ++i) want(i, "x = 9");
  lab->pass(seconds{1});

  for (int i = 0; i < 80; ++i) publish(9);
  lab->pass(seconds{5});

  EXPECT_GT(lab->sent[wire::Kind::cast], 0U);
  for (std::size_t i = 1; i < 12; ++i) {
    EXPECT_EQ(numbers(i).back(), 83U);
    EXPECT_EQ(lost(i), 0U);
    EXPECT_GE(numbers(i).size(), 80U);
  }
}

TEST_F(Market, AMemberThatTakesEverythingVouchesForAPublisherThatIsGone) {
  gather(10, [](std::size_t i) { return i == 9 ? std::string{"TRUE"} : own_number(i); });
  publish(2);
  lab->pass(seconds{3});
  const auto to_two = [&](const Lab::Packet& packet, wire::Kind kind) {
    return kind == wire::Kind::cast_to && packet.to == 2;
  };
  lab->drop = to_two;
  publish(2);
  lab->pass(milliseconds{50});
  lab->kill(0);
  lab->pass(milliseconds{500});
  lab->drop = {};

  lab->pass(seconds{60});

  EXPECT_THAT(numbers(2), ElementsAre(1, 2));
}

// Planted fault 246 breaks it.
TEST_F(Market, WhoAsksForWhatItLacksGivesAReceiptForWhatItHas) {
  gather(10, own_number);
  lab->drop = [](const Lab::Packet& packet, wire::Kind kind) {
    return packet.to == 0 && kind == wire::Kind::taken;
  };
  publish(2);

  lab->pass(seconds{20});

  EXPECT_TRUE(std::ranges::any_of(lab->at(0).taken, [](const TakenNotice& t) { return t.holders == 1; }));
}

TEST_F(Market, WhatNobodyWantsAnyMoreIsNotWaitedFor) {
  gather(10, own_number);
  lab->drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::cast_to; };
  publish(2);
  lab->pass(milliseconds{10});
  lab->kill(2);

  lab->pass(seconds{60});

  const auto& taken = lab->at(0).taken;
  EXPECT_TRUE(std::ranges::any_of(taken, [](const TakenNotice& t) { return t.holders == 0; }));
}

// Planted fault 231 breaks it.
TEST_F(Market, WhoWasNotSentEverythingDoesNotSayWhatWasWhose) {
  gather(10, own_number);
  publish(2);
  publish(9);
  lab->pass(seconds{3});
  lab->drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::cast_to; };
  publish(2);  // nobody has it but its publisher
  lab->pass(milliseconds{10});
  lab->drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::taken; };
  publish(9);
  publish(2);  // waits behind the one that is missing
  lab->pass(milliseconds{20});

  want(9, "TRUE");  // from here on; what was before it was told as not its own
  lab->pass(milliseconds{20});
  lab->dials_refused = true;  // A silent publisher would be awaited.
  lab->kill(0);
  lab->pass(seconds{90});

  EXPECT_THAT(numbers(2), ElementsAre(1, 5));
  EXPECT_EQ(lost(2), 1U);  // said, not passed over
}

// Planted fault 232 breaks it.
TEST_F(Market, WhoVouchesForTheDeadIsShownWhatCameLast) {
  gather(10, [](std::size_t i) {
    return i == 9 ? std::string{"TRUE"} : i == 3 ? std::string{"x = 2"} : own_number(i);
  });
  publish(2);
  lab->pass(seconds{3});
  lab->drop = [](const Lab::Packet& packet, wire::Kind kind) {
    return kind == wire::Kind::cast_to && packet.to != 2;
  };
  publish(2);  // reaches one of the three that want it
  lab->pass(milliseconds{50});
  lab->kill(0);
  lab->pass(milliseconds{500});
  lab->drop = [](const Lab::Packet&, wire::Kind kind) {
    return kind == wire::Kind::offer;
  };  // the slower way

  lab->pass(seconds{50});

  for (std::size_t i : {2U, 3U, 9U}) EXPECT_THAT(numbers(i), ElementsAre(1, 2)) << i;
}

// Planted fault 254 breaks it.
TEST_F(Market, WhatADeadPublisherLeftIsOfferedAsLongAsCachesHoldIt) {
  gather(10, [](std::size_t i) { return own_number(i == 3 ? 2 : i); });
  lab->drop = [](const Lab::Packet& packet, wire::Kind kind) {
    return packet.to == 3 && (kind == wire::Kind::cast_to || kind == wire::Kind::news);
  };
  publish(2);
  lab->pass(seconds{3});
  lab->kill(0);
  lab->pass(seconds{35});
  ASSERT_THAT(numbers(2), ElementsAre(1));
  ASSERT_THAT(numbers(3), ElementsAre());  // it has not even heard of the stream

  lab->drop = {};
  lab->pass(seconds{15});
  EXPECT_THAT(numbers(3), ElementsAre(1));

  lab->pass(seconds{75});
  const auto offers = lab->sent[wire::Kind::offer];
  lab->pass(seconds{60});
  EXPECT_EQ(lab->sent[wire::Kind::offer], offers);
}

// An offer and a question each list at most RangeSet::ranges_max runs.
TEST_F(Market, WhatADeadPublisherLeftIsFetchedFromBehindManyRuns) {
  gather(10, [](std::size_t i) { return own_number(i == 3 ? 2 : i); });
  constexpr std::size_t runs = 2 * RangeSet::ranges_max + 10;
  for (std::size_t i = 0; i < runs; ++i) {
    publish(99);
    publish(2);
    lab->pass(milliseconds{1});
  }
  lab->pass(milliseconds{20});
  lab->drop = [](const Lab::Packet& packet, wire::Kind kind) {
    return packet.to == 3 && (kind == wire::Kind::cast_to || kind == wire::Kind::repair);
  };
  publish(2);
  lab->pass(milliseconds{20});
  lab->kill(0);
  lab->pass(seconds{35});
  ASSERT_EQ(numbers(2).size(), runs + 1);
  ASSERT_EQ(numbers(3).size(), runs);

  lab->drop = {};
  lab->pass(seconds{15});

  EXPECT_EQ(numbers(3), numbers(2));
}

TEST_F(Market, EventsOfADeadPublisherThatFindNoRoomBecomeAGap) {
  gather(10, [](std::size_t i) { return own_number(i == 3 ? 2 : i); });
  lab->drop = [](const Lab::Packet& packet, wire::Kind kind) {
    return packet.to == 3 && kind == wire::Kind::cast_to;
  };
  for (std::size_t i = 0; i < RangeSet::ranges_max + 10; ++i) {
    publish(99);
    publish(2);
  }
  lab->pass(milliseconds{20});
  lab->dials_refused = true;  // A silent publisher would be awaited.
  lab->kill(0);
  lab->pass(seconds{20});
  lab->drop = {};

  lab->pass(seconds{130});

  ASSERT_EQ(numbers(2).size(), RangeSet::ranges_max + 10);
  EXPECT_GE(numbers(3).size(), RangeSet::ranges_max);
  ASSERT_GT(lost(3), 0U);
  for (const std::uint64_t number : numbers(2)) {
    const bool is_in_gap = std::ranges::any_of(lab->at(3).gaps, [&](const auto& gap) {
      return gap.first.raw() <= number && number <= gap.last.raw();
    });
    EXPECT_EQ(std::ranges::count(numbers(3), number), is_in_gap ? 0 : 1) << number;
  }
}

TEST_F(Market, UnreliableTopicsAreRouted) {
  gather(8, own_number, Contract{.reliability = Reliability::unreliable});

  publish(2);
  lab->pass(seconds{1});

  EXPECT_EQ(lab->sent[wire::Kind::cast], 0U);
  EXPECT_EQ(lab->sent[wire::Kind::cast_to], 1U);
  for (std::size_t i = 1; i < lab->size(); ++i) EXPECT_EQ(numbers(i).size(), i == 2 ? 1U : 0U) << i;
}

TEST_F(Market, UnreliableTopicsAreNotRoutedWithAMemberOfAnOlderRelease) {
  Contract contract;
  contract.reliability = Reliability::unreliable;
  gather(8, own_number, contract, Lacks{wire::flag_routes});

  publish(2);
  lab->pass(seconds{1});

  EXPECT_GT(lab->sent[wire::Kind::cast], 0U);
  EXPECT_EQ(lab->sent[wire::Kind::cast_to], 0U);
}

TEST_F(Market, AListThatIsNoneClosesTheLink) {
  gather(8, own_number);
  lab->change = [](Lab::Packet& packet, wire::Kind kind) {
    wire::CastTo cast;
    if (kind != wire::Kind::cast_to || !wire::decode(packet.envelope, cast)) return;
    std::vector<std::byte> room(256);
    cast.recipients = bytes("\x80");  // a number that does not end
    room.resize(*wire::encode(cast, room));
    packet.envelope = room;
  };

  publish(2);
  lab->pass(milliseconds{20});

  EXPECT_EQ(lab->at(2).counts[Counter::frames_malformed], 1U);
  EXPECT_THAT(lab->at(2).got, IsEmpty());
}

TEST_F(Market, AClaimBeforeTheBeginningClosesTheLink) {
  gather(8, own_number);
  lab->change = [this](Lab::Packet& packet, wire::Kind kind) {
    wire::CastTo cast;
    if (kind != wire::Kind::cast_to || !wire::decode(packet.envelope, cast)) return;
    std::array<std::byte, 64> list;
    ByteWriter out{list};
    const Recipient r{name_of(ring_place(lab->at(2).self.id)), interest_tag("x = 2"), 1};  // before number 1
    write_recipients(std::span{&r, 1}, out);
    cast.recipients = out.written();
    std::vector<std::byte> room(256);
    room.resize(*wire::encode(cast, room));
    packet.envelope = room;
  };

  publish(2);
  lab->pass(milliseconds{20});

  EXPECT_GE(lab->at(2).counts[Counter::frames_malformed], 1U);  // from whoever took the part over as well
}

TEST(Recipients, ComeBackAsTheyWere) {
  const std::vector<Recipient> list{{0, 7, 3}, {1, 0, 0}, {300, 9, 1'000'000}, {name_end - 1, 1, 0}};
  std::array<std::byte, 128> room;
  ByteWriter out{room};
  std::vector<Recipient> back;

  write_recipients(list, out);

  ASSERT_TRUE(read_recipients(out.written(), back));
  ASSERT_EQ(back.size(), list.size());
  for (std::size_t i = 0; i < list.size(); ++i) {
    EXPECT_EQ(back[i].name, list[i].name);
    EXPECT_EQ(back[i].tag, list[i].tag);
    EXPECT_EQ(back[i].skip, list[i].skip);
  }
}

TEST(Recipients, AreRefusedWhereTheyAreNone) {
  std::vector<Recipient> back;
  std::array<std::byte, 8192> room;
  std::vector<Recipient> many(wire::recipients_max + 1);
  for (std::size_t i = 0; i < many.size(); ++i) many[i] = {i, 0, 0};
  ByteWriter out{room};
  write_recipients(many, out);

  EXPECT_FALSE(read_recipients({}, back));
  EXPECT_FALSE(read_recipients(out.written(), back));                                 // too many
  EXPECT_FALSE(read_recipients(bytes(std::string_view("\x01\0\0\0\0\0", 6)), back));  // a name twice
  EXPECT_FALSE(read_recipients(bytes(std::string_view("\x01\0", 2)), back));          // half a tag
  EXPECT_FALSE(read_recipients(bytes(std::string_view("\x01\0\x01", 3)), back));      // no skip
  EXPECT_FALSE(
      read_recipients(bytes(std::string_view("\x80\x80\x80\x80\x80\x80\x01\0\0", 9)), back));  // beyond
}

}  // namespace
}  // namespace boato::lab
