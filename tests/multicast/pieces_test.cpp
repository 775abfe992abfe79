// SPDX-License-Identifier: Apache-2.0
// A batch whose events are for different members: each gets its own, and none of the others.
#include "overlay/stream/divider.hpp"
#include "overlay/wire/selective_messages.hpp"
#include "tests/multicast/market.hpp"
#include "tests/wire/batches.hpp"

namespace boato::lab {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Pieces : public Market {
 protected:
  Pieces() { payload.assign(400, 'x'); }
  // Which events each member was sent, wanted or not.
  void count_events() {
    lab->change = [this](Lab::Packet& packet, wire::Kind kind) {
      if (kind != wire::Kind::cast_to && kind != wire::Kind::cast) return;
      const auto batch = wire::parse_batch(packet.body.bytes());
      for (Seq seq = batch->first; seq <= batch->last(); seq = next(seq)) came[packet.to].insert(seq.raw());
    };
  }
  std::map<std::size_t, std::set<std::uint64_t>> came;
};

TEST_F(Pieces, EachMemberIsSentItsEventsAlone) {
  gather(12, own_number);
  count_events();

  publish_all({3, 4, 3, 3, 99, 7});
  lab->pass(milliseconds{100});  // before anybody could have asked

  EXPECT_THAT(numbers(3), ElementsAre(1, 3, 4));
  EXPECT_THAT(numbers(4), ElementsAre(2));
  EXPECT_THAT(numbers(7), ElementsAre(6));
  EXPECT_THAT(came[3], ElementsAre(1, 3, 4));
  EXPECT_THAT(came[4], ElementsAre(2));
  EXPECT_THAT(came[7], ElementsAre(6));
  for (std::size_t i : {1U, 2U, 5U}) EXPECT_THAT(came[i], IsEmpty());
}

TEST_F(Pieces, ABatchStaysWholeIfItsPiecesWouldBeLarger) {
  payload = "tiny";
  gather(12, own_number);
  count_events();

  publish_all({3, 4, 3, 3, 99, 3});
  lab->pass(milliseconds{100});

  EXPECT_THAT(came[3], ElementsAre(1, 2, 3, 4, 5, 6));
  EXPECT_THAT(came[4], ElementsAre(2));
}

TEST_F(Pieces, NeighboursThatTheSameMembersWantTravelTogether) {
  gather(12, own_number);

  publish_all({3, 3, 3, 4, 4, 4});
  lab->pass(milliseconds{100});

  EXPECT_EQ(lab->sent[wire::Kind::cast_to], 2U);
}

TEST_F(Pieces, WhoWantsAllOfABatchGetsTheWhole) {
  gather(16, [](std::size_t i) { return i == 5 ? std::string{"TRUE"} : i == 6 ? "x < 9" : own_number(i); });
  count_events();

  publish_all({3, 4, 8, 7});
  lab->pass(milliseconds{100});

  for (std::size_t i : {5U, 6U}) {
    EXPECT_THAT(numbers(i), ElementsAre(1, 2, 3, 4));
    EXPECT_THAT(came[i], ElementsAre(1, 2, 3, 4));
  }
  EXPECT_THAT(numbers(8), ElementsAre(3));
  EXPECT_EQ(lab->sent[wire::Kind::cast_to], 6U);
}

TEST_F(Pieces, EachEventIsTakenOnItsOwn) {
  gather(12, own_number);

  publish_all({3, 4, 99, 3});
  lab->pass(seconds{1});

  std::map<std::uint64_t, std::uint32_t> holders;
  for (const TakenNotice& taken : lab->at(0).taken)
    for (Seq seq = taken.first; seq <= taken.last; seq = next(seq)) {
      EXPECT_FALSE(holders.contains(seq.raw()));
      holders[seq.raw()] = taken.holders;
    }
  EXPECT_EQ(holders, (std::map<std::uint64_t, std::uint32_t>{{1, 1}, {2, 1}, {3, 0}, {4, 1}}));
  EXPECT_EQ(lab->at(0).core->untaken_events(tag), 0U);
}

TEST_F(Pieces, WhatWasLostOfABatchIsFetchedWithoutTheRest) {
  gather(12, own_number);
  publish_all({2, 3});
  lab->pass(seconds{3});
  lab->drop = [](const Lab::Packet& packet, wire::Kind kind) {
    return kind == wire::Kind::cast_to && packet.to == 3;
  };
  publish_all({2, 3, 2, 3, 4, 3});
  lab->pass(milliseconds{10});
  lab->drop = {};
  count_events();

  publish_all({3, 4});
  lab->pass(seconds{2});

  EXPECT_THAT(numbers(3), ElementsAre(2, 4, 6, 8, 9));
  EXPECT_THAT(came[3], ElementsAre(4, 6, 8, 9));
  EXPECT_EQ(lost(3), 0U);
}

TEST_F(Pieces, WhoComesToWantMoreIsToldOfAllThatWasInTheBatch) {
  gather(12, own_number);
  publish_all({2, 3, 2, 3});
  lab->pass(seconds{1});
  lab->drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::roster_spread; };

  want(2, "x = 2 OR x = 5");
  publish_all({5, 2, 4, 5});  // before its publisher has heard of it
  lab->pass(seconds{3});

  EXPECT_THAT(numbers(2), ElementsAre(1, 3, 5, 6, 8));
}

TEST_F(Pieces, AMemberThatTakesEverythingCutsThemForAPublisherThatIsGone) {
  gather(10, [](std::size_t i) { return i == 9 ? std::string{"TRUE"} : own_number(i); });
  publish_all({2, 3});
  lab->pass(seconds{3});
  lab->drop = [](const Lab::Packet& packet, wire::Kind kind) {
    return kind == wire::Kind::cast_to && packet.to == 2;
  };
  publish_all({2, 3, 4, 2});
  lab->pass(milliseconds{50});
  lab->kill(0);
  lab->pass(milliseconds{500});
  lab->drop = {};
  count_events();

  lab->pass(seconds{60});

  EXPECT_THAT(numbers(2), ElementsAre(1, 3, 6));
  EXPECT_THAT(came[2], ElementsAre(1, 3, 6));  // what came lately is handed out once more
}

// Relays and caches check what they pass on: one signature for all events of a batch.
TEST(Divider, ChecksASignatureOnceForAllPiecesThatBearIt) {
  SlabPool slabs;
  const TestPublisher who{1};
  const NetworkId network = test_network();
  const TopicId topic = test_topic();
  wire::BatchBuilder builder{slabs.take(4096)};
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(builder.add({}));
  const EventRef whole =
      builder.finish({who.crypto, &who.secret, &network, &topic, who.id, who.incarnation, Seq{7}, true});
  Divider publisher, relay;
  publisher.begin(toy_crypto(), parse(whole));
  const EventRef one = publisher.cut(slabs, {Seq{8}, Seq{8}}), two = publisher.cut(slabs, {Seq{9}, Seq{11}});
  publisher.end();
  const auto holds = [&](Bytes piece, bool& asked) {
    return relay.signature_holds(toy_crypto(), network, topic, *wire::parse_batch(piece), asked);
  };
  std::vector<std::byte> altered{two.bytes().begin(), two.bytes().end()};
  altered[wire::batch_header_bytes + 5] ^= std::byte{1};  // of its path

  bool asked = false;
  for (int i = 0; i < 2; ++i) EXPECT_FALSE(holds(altered, asked) || !asked);  // refused each time
  EXPECT_TRUE(holds(one.bytes(), asked) && asked);
  EXPECT_TRUE(holds(two.bytes(), asked) && !asked);
  EXPECT_TRUE(holds(whole.bytes(), asked) && !asked);
  EXPECT_FALSE(holds(altered, asked));
}

}  // namespace
}  // namespace boato::lab
