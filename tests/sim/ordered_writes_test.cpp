// SPDX-License-Identifier: Apache-2.0
// An ordered event is one write at each replica, and readers do not wait for the writes that are put off.
#include "tests/sim/true_answers.hpp"

namespace boato::sim {
namespace {

class OrderedWrites : public TrueAnswers {
 protected:
  void SetUp() override {
    device = site.add_device(false);
    topic = open(device, "log", ordered);
    publish(topic, "first");
    site.pass(seconds{10});
  }

  std::uint32_t device = 0;
  Result<Topic> topic{Errc::no_such};
};

TEST_F(OrderedWrites, AnEventIsOneWriteAtTheLeader) {
  constexpr std::uint64_t events = 50;
  std::vector<std::uint64_t> writes(3);
  for (std::uint32_t node = 0; node < 3; ++node) writes[node] = site.disks().find(node)->writes();

  for (std::uint64_t i = 0; i < events; ++i) {
    publish(topic, "next");
    site.pass(milliseconds{50});
  }

  for (std::uint32_t node = 0; node < 3; ++node)
    writes[node] = site.disks().find(node)->writes() - writes[node];
  EXPECT_LE(std::ranges::min(writes), events + 1);
  // A follower writes the payload early if the leader's entry is more than 2 ms behind it.
  EXPECT_LE(std::ranges::max(writes), 2 * events + 1);
}

TEST_F(OrderedWrites, AReaderJustAfterAWriteNeedsNoSecondRequest) {
  publish(topic, "second");
  const Time called = site.now();

  const Heard& heard = subscribe(device, "log", {.from = Start::beginning()});
  ASSERT_TRUE(site.await([&] { return heard.history.has_value(); }));

  EXPECT_THAT(heard.events, ElementsAre("first", "second"));
  EXPECT_LT(site.now() - called, PastConfig{}.again_after / 2);
}

TEST_F(OrderedWrites, ANodeWithoutLinksStoresItsLastNumbersWhenItStops) {
  publish(topic, "second");
  site.pass(milliseconds{50});
  for (const std::uint32_t other : {device, 0U, 1U}) site.crash(other);
  site.pass(milliseconds{60});
  ASSERT_THAT(site.core(2).links().all(), IsEmpty());

  site.peer(2).engine->begin_close(seconds{10});
  ASSERT_TRUE(site.await([&] { return site.peer(2).engine->has_closed(); }));
  site.pass(milliseconds{20});  // for the disk
  site.crash(2);
  site.lifecycle().start(2);

  const Heard& heard = subscribe(2, "log", {.from = Start::beginning()});
  site.pass(seconds{30});
  EXPECT_THAT(heard.events, ElementsAre("first", "second"));
}

}  // namespace
}  // namespace boato::sim
