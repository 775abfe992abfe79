// SPDX-License-Identifier: Apache-2.0
// Two links in virtual time. Between them is a proxy that accepts any number of bytes at once.
#include "overlay/wire/kind.hpp"
#include "tests/link/lab.hpp"

#include <gtest/gtest.h>

#include <deque>

namespace boato {
namespace {

using namespace std::chrono_literals;

class ProxiedLink : public testing::Test {
 protected:
  static constexpr std::size_t thin_rate = 32'000, fat_rate = 10'000'000, event_bytes = 10'000;

  // One direction, with the link that sends into it.
  struct Way {
    std::optional<Link> link;
    std::size_t rate = fat_rate;  // bytes per second
    Duration delay = 10ms;
    bool is_loaded = false, is_read = true;
    std::deque<std::pair<Time, lab::Buffer>> packets;
    Time free_at{};
    std::size_t held = 0, most_held = 0, delivered = 0, small_frames = 0;

    void on_up(const PeerHello& /*hello*/) {}
    void on_frame(Flow /*flow*/, Bytes frame, const EventRef& /*ref*/) {
      delivered += frame.size();
      small_frames += frame.size() < 100 ? 1 : 0;
    }
  };

  void connect(std::uint64_t listener_features = feature_acknowledgements) {
    from_.more_features = feature_interleaving | feature_acknowledgements;
    to_.more_features = feature_interleaving | listener_features;
    up_.link.emplace(from_.setup(), Link::Role::initiator, lab::key(50), now_, std::nullopt);
    down_.link.emplace(to_.setup(), Link::Role::responder, lab::key(51), now_, std::nullopt);
    while (!up_.link->up()) run(1ms);
    for (Way* way : {&up_, &down_}) send(*way, Flow::control, 20);
    run(1s);
  }

  // The frame is a CAST of the topic.
  void send(Way& way, Flow flow, std::size_t bytes, std::uint8_t topic = 1) {
    lab::Buffer frame(bytes);
    frame[0] = std::byte{0x92};
    frame[1] = static_cast<std::byte>(wire::Kind::cast);
    frame[2] = std::byte{topic};
    ASSERT_EQ(lab::send(*way.link, flow, frame, from_.slabs), Link::Queued::ok);
  }

  void carry(Way& way, Link& receiver) {
    constexpr std::size_t packet_bytes = 1400;
    while (way.is_loaded && way.link->queued_bytes() < 1'000'000) send(way, Flow::reliable, event_bytes);
    while (const std::size_t size = way.link->fill(buffer_, now_))
      for (Bytes rest = Bytes{buffer_}.first(size); !rest.empty();) {
        const Bytes packet = rest.first(std::min(packet_bytes, rest.size()));
        rest = rest.subspan(packet.size());
        way.free_at = std::max(way.free_at, now_) + Duration{packet.size() * 1'000'000 / way.rate};
        way.packets.emplace_back(way.free_at + way.delay, lab::Buffer{packet.begin(), packet.end()});
        way.held += packet.size();
      }
    way.most_held = std::max(way.most_held, way.held);
    for (; way.is_read && !way.packets.empty() && way.packets.front().first <= now_;
         way.packets.pop_front()) {
      way.held -= way.packets.front().second.size();
      ASSERT_EQ(receiver.receive(way.packets.front().second, now_, way), CloseReason::none);
    }
  }

  void run(Duration span) {
    for (const Time until = now_ + span; now_ < until; now_ += 1ms) {
      carry(up_, *down_.link);
      carry(down_, *up_.link);
      if (now_.time_since_epoch() % 100ms != 0ms) continue;
      for (Way* way : {&up_, &down_})
        if (way->link->up() && way->link->measure(now_, 0))
          was_delayed_ = was_delayed_ || way->link->meter().transfer().is_delayed;
    }
  }

  // The share of its rate that a direction delivers during the span.
  double utilisation(Way& way, std::chrono::seconds span) {
    const std::size_t before = way.delivered;
    run(span);
    return static_cast<double>(way.delivered - before) /
           static_cast<double>(way.rate * static_cast<std::size_t>(span.count()));
  }

  lab::Peer from_{1, toy_crypto()}, to_{2, toy_crypto()};
  Way up_, down_;
  Time now_ = Time{} + 1h;
  lab::Buffer buffer_ = lab::Buffer(65536);
  bool was_delayed_ = false;
};

TEST_F(ProxiedLink, AThinPathIsFullAndASmallEventOvertakes) {
  connect();
  up_.rate = thin_rate;
  up_.is_loaded = true;
  run(4s);
  EXPECT_TRUE(up_.link->meter().transfer().sent.has(TopicTag{1}));
  EXPECT_TRUE(was_delayed_);
  EXPECT_GT(utilisation(up_, 30s), 0.95);
  EXPECT_LT(up_.most_held, 100'000U);
  const std::size_t before = up_.small_frames;
  send(up_, Flow::reliable, 50, 2);
  run(1s);
  EXPECT_EQ(up_.small_frames, before + 1);
}

TEST_F(ProxiedLink, APeerOfAnEarlierReleaseIsNotAskedAndNotWaitedFor) {
  connect(0);
  const std::uint64_t answered = down_.link->counters().wire_bytes_out;
  send(up_, Flow::reliable, 500'000);
  run(1ms);
  EXPECT_GT(up_.held, 500'000U);
  run(1s);
  EXPECT_EQ(down_.link->counters().wire_bytes_out, answered);
  EXPECT_FALSE(up_.link->start_probe(now_, PathProbe::Step::small, 3000));
}

TEST_F(ProxiedLink, ALongFatPathFillsAndKeepsItsWindowWhileIdle) {
  up_.delay = down_.delay = 100ms;
  connect();
  up_.is_loaded = true;
  run(1s);
  EXPECT_GT(utilisation(up_, 2s), 0.97);
  up_.is_loaded = false;
  run(10s);
  send(up_, Flow::reliable, 1'000'000);
  run(1ms);
  EXPECT_EQ(up_.link->queued_bytes(), 0U);
}

TEST_F(ProxiedLink, AFastPathThatHasBecomeThinGetsNoMegabytes) {
  up_.delay = down_.delay = 1ms;
  connect();
  up_.is_loaded = true;
  run(1s);
  up_.is_loaded = false;
  run(3s);
  up_.rate = thin_rate;
  up_.most_held = 0;
  up_.is_loaded = true;
  run(10s);
  EXPECT_LT(up_.most_held, 100'000U);
}

TEST_F(ProxiedLink, TheQueueOfOtherTrafficDoesNotStarveIt) {
  up_.rate = 500'000;
  connect();
  up_.is_loaded = true;
  run(2s);
  up_.delay = 1s;
  run(20s);
  EXPECT_GT(utilisation(up_, 10s), 0.8);
}

TEST_F(ProxiedLink, BothDirectionsAreFullAndTheirQueuesStayShort) {
  up_.rate = thin_rate;
  down_.rate = 10 * thin_rate;
  connect();
  up_.is_loaded = down_.is_loaded = true;
  run(10s);
  up_.most_held = 0;
  EXPECT_GT(utilisation(up_, 20s), 0.8);
  EXPECT_GT(utilisation(down_, 20s), 0.8);
  EXPECT_LT(up_.most_held, 2 * thin_rate);
}

TEST_F(ProxiedLink, AnEndThatDoesNotReadStillShowsLifeAndResumes) {
  connect();
  up_.is_read = false;
  up_.is_loaded = down_.is_loaded = true;
  run(3s);
  EXPECT_FALSE(down_.link->wants_to_send());
  const std::size_t before = down_.small_frames;
  send(down_, Flow::control, 20);
  run(100ms);
  EXPECT_EQ(down_.small_frames, before + 1);
  up_.is_read = true;
  run(4s);
  EXPECT_GT(utilisation(up_, 1s), 0.9);
}

TEST_F(ProxiedLink, APeerThatHasPausedIsNoCongestion) {
  connect();
  up_.is_read = false;
  send(up_, Flow::reliable, 20'000);
  run(3s);
  up_.is_read = true;
  run(1s);
  EXPECT_FALSE(was_delayed_);
}

TEST_F(ProxiedLink, KeepAlivesAreNeverAcknowledgedAndSmallEventsSeldom) {
  connect();
  const std::uint64_t before = down_.link->counters().records_out;
  for (int i = 0; i < 200; ++i) {
    send(up_, Flow::control, 20);
    run(1s);
  }
  EXPECT_EQ(down_.link->counters().records_out, before);
  for (int i = 0; i < 200; ++i) {
    send(up_, Flow::reliable, 200);
    run(100ms);
  }
  EXPECT_LE(down_.link->counters().records_out, before + 11);
}

TEST_F(ProxiedLink, AProbeSendsPaddingInBothDirectionsAndNoticesAStall) {
  connect();
  ASSERT_TRUE(up_.link->start_probe(now_, PathProbe::Step::small, 9000));
  run(1s);
  EXPECT_EQ(up_.link->probe().step(), PathProbe::Step::passed);
  EXPECT_GE(std::min(up_.most_held, down_.most_held), 9000U);

  up_.is_read = false;
  ASSERT_TRUE(up_.link->start_probe(now_, PathProbe::Step::outbound, 9000));
  for (int i = 0; i < 5; ++i) {
    send(down_, Flow::control, 20);
    run(1s);
  }
  EXPECT_EQ(up_.link->probe().step(), PathProbe::Step::outbound);
  EXPECT_GT(up_.link->probe().stalled_for(now_), 4s);
}

TEST(Acknowledgements, OfBytesThatWereNeverSentCloseTheLink) {
  lab::Peer rogue_peer{1}, victim{2};
  rogue_peer.more_features = victim.more_features = feature_acknowledgements;
  lab::Rogue rogue{rogue_peer, victim};
  lab::Buffer data(12);
  const auto kind = static_cast<std::uint8_t>(RecordKind::acknowledgement);
  EXPECT_EQ(rogue.deliver(rogue.record(kind, data)), CloseReason::none);
  put_be(data.data(), std::uint64_t{1'000'000});
  EXPECT_EQ(rogue.deliver(rogue.record(kind, data)), CloseReason::protocol);
}

TEST(BusyAnswer, TellsTheDiallerThatItsKeyIsNotTheCause) {
  lab::Peer from{1}, to{2};
  lab::Pair pair{from, to};
  lab::drain(pair.dialler);
  EXPECT_EQ(pair.dialler.receive(pair.listener.turn_away(), pair.now, pair.dialler_got), CloseReason::full);
}

}  // namespace
}  // namespace boato
