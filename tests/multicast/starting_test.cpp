// SPDX-License-Identifier: Apache-2.0
// Where a member begins, whomever it can ask; and that publishers hear who holds their events.
#include "tests/multicast/lab.hpp"

namespace boato::lab {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

void publish_now(Lab& lab, std::size_t i, TopicTag tag, std::string_view payload) {
  wire::BatchBuilder batch{lab.slabs().take(wire::batch_header_bytes + 64 + payload.size())};
  wire::EventView event;
  event.time_us = lab.at(i).self.wall_us(lab.now());
  event.payload = bytes(payload);
  ASSERT_TRUE(batch.add(event));
  ASSERT_TRUE(lab.at(i).core->publish(lab.now(), tag, batch, Seq{++lab.at(i).published}));
  lab.settle(i);
}

TEST(Starting, TheOnlySubscriberIsOwedNothingThatWasBefore) {
  Lab lab{3};
  const TopicTag tag = lab.open(0, Use::publish);
  lab.open(1, Use::publish);
  ASSERT_TRUE(lab.gather(tag));
  for (int i = 0; i < 20; ++i) lab.publish(0, tag, "before");
  lab.publish(1, tag, "before");
  lab.pass(seconds{2});

  lab.open(2, Use::subscribe);
  ASSERT_TRUE(lab.gather(tag));
  lab.publish(0, tag, "after");
  lab.publish(1, tag, "after");
  lab.pass(seconds{70});

  EXPECT_EQ(times(lab.at(2), "before"), 0U);
  EXPECT_EQ(times(lab.at(2), "after"), 2U);
  EXPECT_THAT(lab.at(2).gaps, testing::IsEmpty());
}

TEST(Starting, WhatIsPublishedOnceTheSubscriberIsSeenReachesIt) {
  Lab lab{2};
  const TopicTag tag = lab.open(0, Use::publish);
  ASSERT_TRUE(lab.gather(tag));
  lab.publish(0, tag, "before");
  lab.open(1, Use::subscribe);
  const auto seen = [&] {
    return std::ranges::any_of(lab.at(0).core->members(tag), [](const auto& m) { return m.second; });
  };
  for (int i = 0; i < 5000 && !seen(); ++i) lab.pass(milliseconds{1});
  ASSERT_TRUE(seen());

  lab.publish(0, tag, "at once");
  lab.pass(seconds{5});

  EXPECT_EQ(times(lab.at(1), "at once"), 1U);
}

TEST(Starting, ASubscriptionStartsAlthoughManyLinkedMembersDecline) {
  CoreConfig config;
  config.membership.active_target = config.membership.active_max = config.membership.active_seed_max = 48;
  Lab lab{40, config};
  lab.checks_invariants = false;
  const TopicTag tag = lab.open(0, Use::publish);
  lab.pass(seconds{3});
  for (std::size_t i = 1; i < lab.size(); ++i) lab.open(i, Use::subscribe);
  lab.pass(seconds{30});
  ASSERT_GT(lab.at(0).core->links().size(), 33U);
  lab.change = [&](Lab::Packet& packet, wire::Kind kind) {
    if (kind != wire::Kind::start_tell) return;
    packet.envelope.resize(*wire::encode(wire::HaveNot{tag, {}}, packet.envelope));
  };

  lab.open(0, Use::subscribe);
  lab.pass(seconds{8});
  lab.sent.clear();
  lab.publish(1, tag, "x");
  lab.pass(seconds{1});

  EXPECT_EQ(lab.sent[wire::Kind::start_ask], 0U);
  EXPECT_EQ(times(lab.at(0), "x"), 1U);
}

// Those who know are silent for longer than newcomers wait for each other.
TEST(Starting, WhoHasJustComeTellsNobodyWhereToBegin) {
  Lab lab{4};
  const TopicTag tag = lab.all_subscribe(0);
  for (int i = 0; i < 20; ++i) lab.publish(0, tag, "before");
  lab.add();
  lab.add();
  lab.pass(seconds{2});
  const Time until = lab.now() + seconds{8};
  lab.drop = [&](const Lab::Packet& packet, wire::Kind kind) {
    return kind == wire::Kind::start_ask && packet.to < 4 && lab.now() < until;
  };

  lab.open(4, Use::subscribe);
  lab.open(5, Use::subscribe);
  ASSERT_TRUE(lab.gather(tag));
  lab.publish(0, tag, "after");
  lab.pass(seconds{70});

  for (const std::size_t i : {4U, 5U}) {
    EXPECT_EQ(times(lab.at(i), "before"), 0U) << i;
    EXPECT_EQ(times(lab.at(i), "after"), 1U) << i;
    EXPECT_THAT(lab.at(i).gaps, testing::IsEmpty()) << i;
  }
}

TEST(Starting, ASubscriptionStartsOverASlowLink) {
  Lab lab{3};
  const TopicTag tag = lab.all_subscribe(0);
  lab.add();
  lab.pass(seconds{2});
  lab.open(3, Use::publish);
  ASSERT_TRUE(lab.gather(tag));
  lab.delay = milliseconds{750};
  lab.pass(seconds{120});  // the links measure the new round-trip time
  lab.sent.clear();

  lab.open(3, Use::subscribe);
  lab.pass(seconds{15});

  EXPECT_TRUE(lab.at(3).core->topic_ready(tag));
  EXPECT_EQ(lab.sent[wire::Kind::start_ask], 1U);
}

// Nobody ever says where to begin: then the times of events do.
TEST(Starting, WhatWasPublishedBeforeWeCameIsNoLoss) {
  Lab lab{3};
  const TopicTag tag = lab.all_subscribe(0);
  for (int i = 0; i < 120; ++i) {
    publish_now(lab, 0, tag, "before");
    lab.pass(seconds{1});
  }
  lab.add();
  lab.drop = [&](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::start_ask; };

  lab.open(3, Use::subscribe);
  ASSERT_TRUE(lab.gather(tag));
  publish_now(lab, 0, tag, "after");
  lab.pass(seconds{5});

  EXPECT_EQ(times(lab.at(3), "after"), 1U) << "it waits for what nobody has any more";
  lab.pass(seconds{70});
  EXPECT_THAT(lab.at(3).gaps, testing::IsEmpty());
  EXPECT_EQ(std::ranges::count(lab.at(3).notices, TopicNotice::Kind::absent, &TopicNotice::kind), 0);
}

TEST(Starting, WhatRepairHasBroughtGetsItsReceiptToo) {
  Lab lab{4};
  const TopicTag tag = lab.all_subscribe(0);
  bool cut = true;
  lab.drop = [&](const Lab::Packet& packet, wire::Kind kind) {
    return cut && packet.from == 0 && kind == wire::Kind::cast;
  };

  lab.publish(0, tag, "x");
  lab.pass(seconds{20});
  EXPECT_EQ(times(lab.at(1), "x"), 1U);
  EXPECT_EQ(lab.at(0).core->untaken_events(tag), 1U);
  cut = false;
  lab.pass(seconds{10});

  EXPECT_EQ(lab.at(0).core->untaken_events(tag), 0U);
}

}  // namespace
}  // namespace boato::lab
