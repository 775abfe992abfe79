// SPDX-License-Identifier: Apache-2.0
// A disk replica whose uplink is full of history pages must still repair the losses of a subscriber.
#include "tests/core/disk_guests.hpp"

#include <gmock/gmock.h>

namespace boato::lab {
namespace {

TEST(BusyReplica, AnswersASubscriberWhoseLinkIsIdle) {
  DiskGuests guests{CoreConfig{}, {}};
  Lab& lab = guests.lab;
  lab.open(0, Use::publish);
  ASSERT_TRUE(guests.publish(0));
  lab.pass(std::chrono::seconds{1});
  const std::size_t pages = CoreConfig{}.multicast.answers_left_max + 1;
  for (std::size_t node = 0; node < DiskGuests::nodes; ++node) {
    PeerCore& core = *lab.at(node).core;
    const LinkInfo* reader = core.links().find(lab.at((node + 1) % DiskGuests::nodes).self.id);
    ASSERT_NE(reader, nullptr);
    core.on_backlog(lab.now(), reader->id, {pages, pages});
  }
  lab.drop = [](const Lab::Packet& packet, wire::Kind kind) {
    return packet.to == DiskGuests::subscriber && kind == wire::Kind::cast;
  };

  ASSERT_TRUE(guests.publish(0));
  lab.pass(std::chrono::seconds{20});

  EXPECT_THAT(lab.at(DiskGuests::subscriber).got, testing::SizeIs(2));
  lab.drop = nullptr;
}

}  // namespace
}  // namespace boato::lab
