// SPDX-License-Identifier: Apache-2.0
// Reading a long ordered log, on whole cores with real stores.
#include "overlay/core/replicas/local_replicas.hpp"
#include "overlay/wire/batch_chain.hpp"
#include "overlay/wire/past_messages.hpp"
#include "tests/core/disk_guests.hpp"

#include <gmock/gmock.h>

namespace boato::lab {

namespace {

TEST(OldLog, AReaderGetsFewAnnouncements) {
  CoreConfig config;
  config.past.index_lag_least = 64;
  DiskGuests guests{config, {.order = Order::total}};
  guests.lab.checks_invariants = false;
  guests.lab.open(0, Use::publish);
  std::vector<std::string> payloads;
  while (guests.events < 1050) {
    payloads.push_back(std::to_string(guests.events));
    ASSERT_TRUE(guests.publish(0));
  }
  guests.lab.pass(std::chrono::minutes{2});
  std::size_t announcements = 0;
  guests.lab.drop = [&](const Lab::Packet& packet, wire::Kind) {
    if (wire::PastGive give; wire::decode(packet.envelope, give) && give.topic != guests.tag)
      announcements += wire::split_batches(packet.body.bytes()).size();
    return false;
  };
  EXPECT_EQ(guests.replay(), payloads);
  EXPECT_LT(announcements, 64U);
  guests.lab.drop = nullptr;
}

TEST(OldLog, HasMoreUnknownPublishersThanOneRequestCanName) {
  CoreConfig config;
  config.streams.ended_kept = config.streams.expired_kept = config.streams.ended_at_once = 2;
  config.cache.age_max = std::chrono::seconds{2};
  DiskGuests guests{config, {.order = Order::total}};
  guests.lab.checks_invariants = false;
  while (guests.events < 300) ASSERT_TRUE(guests.run(guests.events));
  EXPECT_THAT(guests.replay(), testing::SizeIs(300));
}

TEST(OldLog, ARequestCannotPassForAReadOfTheReplica) {
  DiskGuests guests{{}, {.order = Order::total}};
  ASSERT_TRUE(guests.run(0));
  PeerCore& replica = *guests.lab.at(0).core;
  const LinkId link = replica.links().find(guests.lab.at(DiskGuests::subscriber).self.id)->id;
  Effects fx;
  fx.send(link, Flow::control, wire::PastRead{guests.tag, LocalReplicas::reader.raw(), 1, {}, {}});
  replica.on_frame(guests.lab.now(), link, Flow::control, Frame{fx.envelope(fx.sends().front()), {}, false});
  guests.lab.settle(0);
  guests.lab.pass(std::chrono::seconds{1});
  EXPECT_EQ(replica.links().find(link), nullptr);
}

// The order channel retains twice as many entries as the topic.
TEST(OldLog, TheEventsOfForgottenPublishersHaveExpired) {
  CoreConfig config;
  config.streams.ended_kept = config.streams.expired_kept = config.streams.ended_at_once = 2;
  config.streams.tombstones_kept = config.sequencer.disk_streams_kept = 4;
  config.cache.age_max = std::chrono::seconds{2};
  DiskGuests guests{config, {.order = Order::total, .retain_count = 20}};
  while (guests.events < 40) ASSERT_TRUE(guests.run(guests.events));
  guests.lab.pass(std::chrono::seconds{10});
  ASSERT_LT(guests.stored_streams(1), 35U);
  EXPECT_THAT(guests.replay(), testing::SizeIs(20));
  EXPECT_THAT(guests.lab.at(DiskGuests::subscriber).gaps, testing::IsEmpty());
}

}  // namespace

}  // namespace boato::lab
