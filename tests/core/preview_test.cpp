// SPDX-License-Identifier: Apache-2.0
// Events of unreliable topics that arrive before their signature.
#include "overlay/wire/preview.hpp"

#include "overlay/wire/event_messages.hpp"
#include "tests/core/lifecycle_lab.hpp"

#include <gmock/gmock.h>

namespace boato::lab {

namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// Peer 0 publishes, and the two others subscribe.
struct PreviewLab : Lab {
  explicit PreviewLab(const Contract& contract = {.reliability = Reliability::unreliable},
                      Lacks last_lacks = {})
      : Lab{1} {
    add();
    add(last_lacks);
    pass(seconds{5});
    tag = open(0, Use::publish, contract);
    pass(seconds{1});
    for (const std::size_t i : {1U, 2U}) open(i, Use::subscribe);
    EXPECT_TRUE(gather(tag));
    pass(seconds{2});
  }
  wire::BatchBuilder batch_of(std::size_t events) {
    wire::BatchBuilder batch{slabs().take(1024)};
    while (batch.count() < events) EXPECT_TRUE(batch.add({}));
    return batch;
  }
  bool preview(std::uint64_t seq) {
    const bool is_sent = at(0).core->preview(now(), tag, batch_of(1).events(), Seq{seq});
    settle(0);
    pass(milliseconds{2});
    return is_sent;
  }
  void sign(std::uint64_t first, std::size_t events) {
    wire::BatchBuilder batch = batch_of(events);
    EXPECT_TRUE(at(0).core->publish(now(), tag, batch, Seq{first}));
    settle(0);
    pass(seconds{1});
  }
  wire::BatchView cached(std::uint64_t seq) {
    return wire::view_of(
        at(1).core->held(tag, {at(0).self.id, at(0).self.incarnation}, {Seq{seq}, Seq{seq}}).bytes());
  }
  TopicTag tag;
};

TEST(Previews, EachEventComesOnceAndTheCacheEndsWithItsSignedBatch) {
  for (const Order order : {Order::none, Order::fifo}) {
    PreviewLab lab{{.reliability = Reliability::unreliable, .order = order}};
    ASSERT_TRUE(lab.preview(1) && lab.preview(2));
    EXPECT_THAT(ids_of(lab.at(1)), ElementsAre(1, 2));
    lab.sign(1, 3);
    ASSERT_TRUE(lab.preview(4));
    EXPECT_TRUE(wire::is_preview(lab.cached(4)));
    lab.sign(4, 1);
    EXPECT_THAT(ids_of(lab.at(1)), ElementsAre(1, 2, 3, 4));
    EXPECT_EQ(lab.at(1).counts[Counter::events_duplicate], 0U);
    for (const std::uint64_t seq : {1U, 2U, 3U, 4U}) EXPECT_FALSE(wire::is_preview(lab.cached(seq)));
  }
}

TEST(Previews, TheBatchFillsTheHoleOfALostPreview) {
  PreviewLab lab;
  ASSERT_TRUE(lab.preview(1) && lab.preview(3));
  lab.sign(1, 3);
  EXPECT_THAT(ids_of(lab.at(2)), ElementsAre(1, 2, 3));
  EXPECT_THAT(lab.at(2).gaps, IsEmpty());
}

TEST(Previews, NobodyForwardsThoseOfADeadPublisher) {
  PreviewLab lab;
  lab.drop = [](const Lab::Packet& packet, wire::Kind) { return packet.from == 0 && packet.to == 2; };
  lab.change = [&](Lab::Packet& packet, wire::Kind kind) {
    if (kind != wire::Kind::cast) return;
    packet.envelope.resize(128);
    packet.envelope.resize(
        *wire::encode(wire::Cast{lab.tag, 0, 0, {}, wire::cast_flood, 0, 0}, packet.envelope));
  };
  ASSERT_TRUE(lab.preview(1));
  lab.kill(0);
  lab.pass(seconds{30});
  EXPECT_THAT(ids_of(lab.at(1)), ElementsAre(1));
  EXPECT_THAT(lab.at(2).got, IsEmpty());
  EXPECT_EQ(lab.at(1).counts[Counter::signatures_bad] + lab.at(2).counts[Counter::signatures_bad], 0U);
}

TEST(Previews, OneInTheNameOfAnotherPeerIsAForgery) {
  PreviewLab lab;
  lab.change = [&](Lab::Packet& packet, wire::Kind kind) {
    if (kind != wire::Kind::cast) return;
    std::vector<std::byte> batch{packet.body.bytes().begin(), packet.body.bytes().end()};
    std::ranges::copy(view(lab.at(2).self.id), batch.begin() + 4);
    packet.body = lab.slabs().copy(batch);
  };
  ASSERT_TRUE(lab.preview(1));
  EXPECT_THAT(lab.at(1).got, IsEmpty());
  EXPECT_EQ(lab.at(1).counts[Counter::signatures_bad], 1U);
}

TEST(Previews, OtherContractsAndOlderReceiversGetNone) {
  EXPECT_FALSE(PreviewLab{Contract{}}.preview(1));
  EXPECT_FALSE(PreviewLab({.reliability = Reliability::unreliable, .order = Order::causal}).preview(1));
  EXPECT_FALSE(PreviewLab({.reliability = Reliability::unreliable}, Lacks{wire::flag_previews}).preview(1));
}

}  // namespace

}  // namespace boato::lab
