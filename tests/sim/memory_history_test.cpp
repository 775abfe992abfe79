// SPDX-License-Identifier: Apache-2.0
// A new replica of a total order in memory lacks the earlier events. A history reader gets them from the
// replicas that still have them.
#include "tests/sim/true_answers.hpp"

#include <numeric>
#include <utility>

namespace boato::sim {
namespace {

// The parameter selects the first replica that stays.
class MemoryHistory : public TrueAnswers, public testing::WithParamInterface<std::uint32_t> {
 protected:
  MemoryHistory() : TrueAnswers{{}, 6} {}

  void SetUp() override {
    topic = open(site.add_device(false), "t", Contract{.order = Order::total});
    publish(topic, "event", events_per_round);
    const std::vector<std::uint32_t> founders = site.replicas_of("t");
    ASSERT_THAT(founders, testing::SizeIs(3));
    founder = founders[GetParam()];
    replace_and_publish(founders[(GetParam() + 1) % 3]);
    replace_and_publish(founders[(GetParam() + 2) % 3]);
  }
  // The events leave the caches first.
  void replace_and_publish(std::uint32_t replica) {
    site.pass(seconds{90});
    site.lifecycle().leave(replica);
    site.pass(seconds{20});
    publish(topic, "event", events_per_round);
    published += events_per_round;
    std::erase(nodes, replica);
  }
  [[nodiscard]] std::vector<std::uint64_t> numbers_from(std::uint64_t first) const {
    std::vector<std::uint64_t> numbers(published - first + 1);
    std::iota(numbers.begin(), numbers.end(), first);
    return numbers;
  }
  std::uint32_t first_running_replica() {
    const wire::ReplicaSet replicas = site.core(nodes.front()).directory().find("t")->replicas;
    const auto found = std::ranges::find_if(
        nodes, [&](std::uint32_t node) { return replicas.has(site.core(node).self().id); });
    return found == nodes.end() ? nodes.front() : *found;
  }
  const Heard& read(std::uint32_t peer, const Start& from) {
    const Heard& heard = subscribe(peer, "t", {.from = from});
    site.pass(seconds{4});
    EXPECT_TRUE(heard.history.has_value());
    return heard;
  }

  static constexpr int events_per_round = 20;
  std::uint64_t published = events_per_round;
  std::vector<std::uint32_t> nodes{0, 1, 2, 3, 4, 5};
  std::uint32_t founder = 0;
  Result<Topic> topic{Errc::no_such};
};
INSTANTIATE_TEST_SUITE_P(Replicas, MemoryHistory, testing::Range(0U, 3U));

TEST_P(MemoryHistory, IsWholeAtEveryPeer) {
  nodes.push_back(site.add_device(true));
  for (const std::uint32_t peer : nodes) {
    const Heard& heard = read(peer, Start::beginning());
    EXPECT_EQ(heard.numbers, numbers_from(1)) << "at peer " << peer;
    EXPECT_THAT(heard.gaps, IsEmpty());
  }
}

TEST_P(MemoryHistory, StartsAtTheRequestedNumber) {
  for (const std::uint32_t peer : nodes) {
    const Heard& heard = read(peer, Start::number(5));
    EXPECT_EQ(heard.numbers, numbers_from(5)) << "at peer " << peer;
    EXPECT_THAT(heard.gaps, IsEmpty());
  }
}

TEST_P(MemoryHistory, HasAGapForTheEventsThatNoReplicaHas) {
  replace_and_publish(founder);

  const Heard& heard = read(site.add_device(false), Start::number(5));

  std::uint64_t next = 5;
  for (const Seen& seen : heard.items)
    if (const auto* gap = std::get_if<Gap>(&seen.item)) {
      EXPECT_EQ(gap->reason, Gap::Reason::expired);
      EXPECT_EQ(gap->first, std::exchange(next, gap->last + 1));
    }
  EXPECT_GT(next, 5U);
  EXPECT_EQ(heard.numbers, numbers_from(next));
}

TEST_P(MemoryHistory, IsUnbrokenAtEveryPeerAfterAllFoundersHaveLeft) {
  replace_and_publish(founder);

  for (const std::uint32_t peer : nodes) {
    const Heard& heard = read(peer, Start::beginning());
    ASSERT_THAT(heard.numbers, testing::Not(IsEmpty()));
    EXPECT_EQ(heard.numbers, numbers_from(heard.numbers.front())) << "at peer " << peer;
  }
}

TEST_P(MemoryHistory, HasNoLostEventsIfTheReplicasKnowDifferentStreams) {
  for (int round = 0; round < 3; ++round) {
    const std::uint32_t publisher = site.add_device(false);
    publish(open(publisher, "t"), "event", events_per_round);
    published += events_per_round;
    site.lifecycle().leave(publisher);
    nodes.push_back(site.lifecycle().add_peer());
    site.disks().add(nodes.back());
    site.lifecycle().start(nodes.back());
    replace_and_publish(round == 0 ? founder : first_running_replica());
  }

  for (const std::uint32_t peer : nodes) {
    const Heard& heard = read(peer, Start::number(5));
    ASSERT_THAT(heard.numbers, testing::Not(IsEmpty()));
    EXPECT_EQ(heard.numbers.back(), published);
    for (const Seen& seen : heard.items)
      if (const auto* gap = std::get_if<Gap>(&seen.item)) {
        EXPECT_EQ(gap->reason, Gap::Reason::expired) << "at peer " << peer;
      }
  }
}

TEST_P(MemoryHistory, ComesFromTheLastReplicaWithoutAQuorum) {
  const std::uint32_t device = site.add_device(false);
  subscribe(device, "t");
  site.pass(seconds{10});
  for (const std::uint32_t replica : nodes)
    if (replica != founder) site.crash(replica);

  const Heard& heard = subscribe(device, "t", {.from = Start::beginning()});
  site.pass(seconds{20});

  EXPECT_EQ(heard.numbers, numbers_from(1));
}

}  // namespace
}  // namespace boato::sim
