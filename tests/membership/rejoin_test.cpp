// SPDX-License-Identifier: Apache-2.0
#include "overlay/base/address_kinds.hpp"
#include "overlay/base/text.hpp"
#include "tests/membership/machine_lab.hpp"
#include "tests/membership/world.hpp"

#include <gtest/gtest.h>

namespace boato::rejoin_test {
namespace {

using namespace std::chrono_literals;

// Lets time pass while every dial fails at once, and counts the redials of `address`. They accept any peer,
// or only the `expected` one.
int refuse_dials(machine_lab::Lab& lab, const Address& address, Duration how_long,
                 const PeerId& expected = {}) {
  int dials = 0;
  for (const Time end = lab.now + how_long; lab.now < end;) {
    lab.pass(50ms);
    for (const DialWish& dial : std::exchange(lab.fx.dials(), {})) {
      dials += dial.peer == expected && (dial.paced || expected == PeerId{}) && dial.addresses[0] == address
                   ? 1
                   : 0;
      lab.m->on_dial_failed(lab.now, dial, lab.fx);
    }
    lab.fx.clear();
  }
  return dials;
}

TEST(Rejoin, ARestartedSeedIsBackWithinTwoSeconds) {
  for (const bool goodbye : {true, false})
    for (const Duration downtime : {Duration{1s}, Duration{100s}}) {
      test::World world{7};
      world.add({});
      for (int i = 0; i < 11; ++i) world.add({0});
      world.run(6min);  // no peer counts as young any more
      if (goodbye)
        world.leave(0);
      else
        world.kill(0);
      world.run(downtime);
      world.restart(0, {});
      world.run(2s);
      EXPECT_GT(world.degree(0), 0U) << "goodbye " << goodbye << ", down for " << downtime.count() << " us";
      EXPECT_EQ(world.components(), 1U);
    }
}

TEST(Rejoin, ADepartedNeighbourIsDialledForAShortTime) {
  machine_lab::Lab lab;
  const LinkInfo link = lab.neighbours(1, 1).front();
  lab.drop(link, CloseReason::leaving);
  EXPECT_GE(refuse_dials(lab, machine_lab::Lab::address(1), 3s, link.peer), 3);
  EXPECT_EQ(refuse_dials(lab, machine_lab::Lab::address(1), 30s), 0);
  EXPECT_EQ(refuse_dials(lab, machine_lab::Lab::address(1), 60s, link.peer), 0);
}

TEST(Rejoin, ANeighbourWithoutSeedsIsDialledEverySecond) {
  machine_lab::Lab lab;
  LinkInfo link = lab.neighbours(1, 1).front();
  link.seedless = true;
  lab.drop(link, CloseReason::cut);
  refuse_dials(lab, machine_lab::Lab::address(1), 5min);
  EXPECT_GE(refuse_dials(lab, machine_lab::Lab::address(1), 10s), 9);
}

TEST(Rejoin, ANeighbourWithoutSeedsThatHasAStoreIsDialledByItsId) {
  machine_lab::Lab lab;
  LinkInfo link = lab.neighbours(1, 1).front();
  link.seedless = true;
  link.flags |= wire::flag_storage;
  lab.drop(link, CloseReason::cut);
  EXPECT_EQ(refuse_dials(lab, machine_lab::Lab::address(1), 5min), 0);
  EXPECT_GE(refuse_dials(lab, machine_lab::Lab::address(1), 10s, link.peer), 9);
}

TEST(Rejoin, ARemovedSeedIsNoLongerDialled) {
  machine_lab::Lab lab;
  const Address seed = machine_lab::Lab::address(250);
  EXPECT_GE(refuse_dials(lab, seed, 10s), 9);
  lab.m->remove_seed(seed);
  EXPECT_EQ(refuse_dials(lab, seed, 60s), 0);
}

TEST(Rejoin, SamplesForAnotherHostHaveNoLoopbackAddress) {
  machine_lab::Lab lab;
  const std::vector<LinkInfo> links = lab.neighbours(2, 3);
  Address loopback;
  ASSERT_TRUE(from_text("127.0.0.1:7470", loopback));
  lab.links.edit(links[0].id)->addresses[0] = loopback;
  lab.links.edit(links[1].id)->other_host = true;
  const auto offers_loopback = [&](const LinkInfo& to) {
    lab.fx.clear();
    lab.hear(to, wire::Shuffle{});
    const wire::ShuffleReply reply = lab.sent<wire::ShuffleReply>().at(0).second;
    return std::ranges::any_of(reply.samples, [](const wire::PeerSample& s) {
      return std::ranges::any_of(s.addresses, is_loopback);
    });
  };
  EXPECT_FALSE(offers_loopback(links[1]));
  EXPECT_TRUE(offers_loopback(links[2]));
}

}  // namespace
}  // namespace boato::rejoin_test
