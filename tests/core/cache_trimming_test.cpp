// SPDX-License-Identifier: Apache-2.0
// The cache keeps what a member may still need, and little else.
#include "tests/core/lifecycle_lab.hpp"

namespace boato::lab {
namespace {

constexpr std::size_t event_count = 400, event_bytes = 1000, all_bytes = event_count * event_bytes;

class CacheTrimming : public testing::Test {
 protected:
  static CoreConfig small_steps() {
    CoreConfig config;
    config.cache.spare_bytes = 10 * event_bytes;
    config.cache.report_bytes = 5 * event_bytes;
    return config;
  }

  void gather(Lacks last_lacks = {}) {
    lab.add();
    lab.add();
    lab.add(last_lacks);
    lab.pass(seconds{5});
    tag = lab.all_subscribe(0);
  }

  void stream(std::size_t publisher = 0) {
    for (std::size_t i = 0; i < event_count; ++i) {
      lab.publish(publisher, tag, std::string(event_bytes, 'x'));
      lab.pass(milliseconds{2});
    }
  }

  // Returns the new peer.
  std::size_t stream_from_newcomer() {
    const std::size_t publisher = lab.add();
    lab.open(publisher, Use::publish);
    EXPECT_TRUE(lab.gather(tag));
    lab.pass(seconds{15});
    stream(publisher);
    EXPECT_EQ(lab.at(1).got.size(), event_count);
    return publisher;
  }

  std::size_t cached(std::size_t peer) { return lab.at(peer).core->cache().bytes(); }

  Lab lab{0, small_steps()};
  TopicTag tag;
};

TEST_F(CacheTrimming, WhatEveryMemberHasIsDropped) {
  gather();
  stream();
  for (std::size_t peer = 0; peer < lab.size(); ++peer) {
    EXPECT_EQ(lab.at(peer).got.size(), event_count);
    EXPECT_LT(cached(peer), all_bytes / 8) << peer;
  }
}

TEST_F(CacheTrimming, AMemberThatWasCutOffIsRepairedInFull) {
  gather();
  stream();
  lab.drop = [](const Lab::Packet& packet, wire::Kind) { return packet.to == 2 || packet.from == 2; };
  stream();
  lab.drop = {};
  lab.pass(seconds{20});
  EXPECT_EQ(lab.at(2).got.size(), 2 * event_count);
  EXPECT_TRUE(lab.at(2).gaps.empty());
}

TEST_F(CacheTrimming, EventsStayForAMemberThatMayReturn) {
  gather();
  lab.kill(2);
  lab.pass(seconds{25});
  stream();
  EXPECT_GE(cached(0), all_bytes);
  EXPECT_GE(cached(1), all_bytes);
}

TEST_F(CacheTrimming, ANewPublisherKeepsEventsForAnAbsentMemberThatItHasNeverMet) {
  gather();
  lab.kill(2, false);
  lab.pass(seconds{60});
  EXPECT_GE(cached(stream_from_newcomer()), all_bytes);
}

TEST_F(CacheTrimming, ItKeepsThemEvenIfThatMemberIsSilentBeyondTheRetention) {
  gather();
  lab.kill(2, false);
  lab.pass(std::chrono::minutes{15});
  EXPECT_GE(cached(stream_from_newcomer()), all_bytes);
}

TEST_F(CacheTrimming, ItDropsThemIfThatMemberHasEndedLongAgo) {
  gather();
  lab.dials_refused = true;
  lab.kill(2);
  lab.pass(std::chrono::minutes{15});
  EXPECT_LT(cached(stream_from_newcomer()), all_bytes / 8);
}

TEST_F(CacheTrimming, EventsStayForALocalSubscriptionThatLags) {
  gather();
  lab.at(1).core->set_lag_test([](TopicTag) { return true; });
  stream();
  EXPECT_GE(cached(1), all_bytes);
  EXPECT_LT(cached(2), all_bytes / 8);
}

TEST_F(CacheTrimming, AMemberOfAnOlderReleaseGetsNoNewMessageAndStopsTheTrimming) {
  gather(Lacks{wire::flag_routes});
  stream();
  EXPECT_EQ(lab.sent[wire::Kind::stable], 0U);
  EXPECT_GE(cached(0), all_bytes);
}

TEST_F(CacheTrimming, EventsStayForAContactThatTheRosterLacks) {
  gather();
  lab.pass(seconds{15});
  lab.drop = [](const Lab::Packet&, wire::Kind kind) {
    return kind >= wire::Kind::roster_join && kind <= wire::Kind::roster_gather;
  };
  const std::size_t newcomer = lab.add();
  lab.open(newcomer, Use::subscribe);
  ASSERT_TRUE(lab.gather(tag));
  lab.pass(seconds{15});

  stream();
  lab.drop = {};
  lab.pass(seconds{40});

  EXPECT_EQ(lab.at(newcomer).got.size(), event_count);
}

}  // namespace
}  // namespace boato::lab
