// SPDX-License-Identifier: Apache-2.0
#include "overlay/fleet/placement.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

namespace boato {
namespace {

using Standing = StorageHost::Standing;
using testing::UnorderedElementsAre;

PeerId host_id(std::uint8_t number) {
  PeerId id;
  id.raw[0] = number;
  return id;
}

StorageHost host_at(std::uint8_t number, std::string_view site, std::uint64_t address, std::size_t load) {
  return {host_id(number), Standing::up, site, address, load};
}

TEST(Placement, PrefersOtherSitesThenOtherAddressesThenLowLoads) {
  const std::vector hosts{host_at(1, "east", 1, 0), host_at(2, "east", 1, 1), host_at(3, "east", 2, 50),
                          host_at(4, "east", 3, 40), host_at(5, "west", 4, 90)};
  EXPECT_THAT(place_replicas({}, hosts, 3, {}, Standing::up),
              UnorderedElementsAre(host_id(1), host_id(5), host_id(4)));
}

TEST(Placement, TakesANodeThatIsDownOnlyIfAllowedAndNeeded) {
  std::vector hosts{host_at(1, "", 1, 9), host_at(2, "", 2, 0)};
  hosts[1].standing = Standing::down;
  EXPECT_THAT(place_replicas({}, hosts, 1, {}, Standing::down), UnorderedElementsAre(host_id(1)));
  EXPECT_EQ(place_replicas({}, hosts, 2, {}, Standing::down).size(), 2U);
  EXPECT_EQ(place_replicas({}, hosts, 2, {}, Standing::unlisted).size(), 1U);
}

TEST(Placement, MovesEndWithEvenLoadsAndNoTopicAtOneSite) {
  constexpr std::size_t topics = 300;
  std::vector hosts{host_at(0, "east", 0, topics), host_at(1, "east", 1, topics),
                    host_at(2, "east", 2, topics), host_at(3, "west", 3, 0),
                    host_at(4, "west", 4, 0),      host_at(5, "west", 5, 0)};
  std::vector sets(topics, std::vector{host_id(0), host_id(1), host_id(2)});
  const auto move_one = [&](StorageHost& from) {
    for (std::vector<PeerId>& set : sets) {
      const auto own = std::ranges::find(set, from.id);
      const auto to = own == set.end() ? std::nullopt : better_host(hosts, wire::ReplicaSet{set}, from.id);
      if (!to) continue;
      *own = *to;
      --from.load;
      ++hosts[to->raw[0]].load;
      return true;
    }
    return false;
  };
  for (std::size_t rounds = 0; std::ranges::count_if(hosts, move_one) > 0;) ASSERT_LT(++rounds, 3 * topics);
  for (const StorageHost& host : hosts) EXPECT_NEAR(static_cast<double>(host.load), 150, 30);
  for (const auto& set : sets)
    EXPECT_THAT(std::ranges::count_if(set, [](const PeerId& id) { return id.raw[0] < 3; }),
                testing::AnyOf(1, 2));
}

}  // namespace
}  // namespace boato
