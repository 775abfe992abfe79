// SPDX-License-Identifier: Apache-2.0
// Announcements of an ordered or uniform topic expire while a subscriber is cut off, so that no later number
// reveals the loss.
#include "tests/sim/true_answers.hpp"

namespace boato::sim {
namespace {

// The replicas start a new log meanwhile. The parameter is whether the subscriber is a leaf.
class MissedLog : public TrueAnswers, public testing::WithParamInterface<bool> {
 protected:
  // The old log is the longer one, so the numbers of the new one reveal no hole.
  const Heard& miss_start_of_new_log() {
    const std::uint32_t subscriber = site.add_device(GetParam());
    topic = open(0, "t", Contract{.order = Order::total});
    const Heard& heard = subscribe(subscriber, "t");
    site.pass(seconds{10});
    publish(topic, "old log", old_events);
    site.pass(seconds{10});
    site.cut_off({subscriber});
    for (std::uint32_t node = 0; node < 3; ++node) site.crash(node);
    for (std::uint32_t node = 0; node < 3; ++node) site.lifecycle().start(node);
    site.pass(minutes{1});
    topic = open(0, "t");
    publish(topic, "expired", 3);
    site.pass(minutes{12});
    return heard;
  }

  static constexpr int old_events = 10;
  Result<Topic> topic{Errc::no_such};
};
INSTANTIATE_TEST_SUITE_P(Leaves, MissedLog, testing::Bool());

TEST_P(MissedLog, IsAGapBeforeItsRetainedEvents) {
  const Heard& heard = miss_start_of_new_log();
  publish(topic, "retained");
  reconnect();

  ASSERT_THAT(heard.events, testing::SizeIs(old_events + 1));
  EXPECT_EQ(heard.events.back(), "retained");
  EXPECT_THAT(heard.gaps, testing::Contains("other_log"));
}

TEST_P(MissedLog, IsAGapIfNoEventIsRetained) {
  const Heard& heard = miss_start_of_new_log();
  reconnect();

  EXPECT_THAT(heard.events, testing::SizeIs(old_events));
  EXPECT_THAT(heard.gaps, testing::Contains("other_log"));
}

using MissedNewestNumbers = TrueAnswers;

TEST_F(MissedNewestNumbers, AreAGapAlthoughNoReplicaWasLinkedWhenTheyWereGivenUp) {
  const std::uint32_t subscriber = site.add_device(false);
  const std::uint32_t witness = site.add_device(false);
  const auto topic = open(0, "t", Contract{.order = Order::total});
  const Heard& heard = subscribe(subscriber, "t");
  subscribe(witness, "t");
  site.pass(seconds{10});
  publish(topic, "delivered");
  site.pass(seconds{10});
  site.cut_off({subscriber});
  publish(topic, "expired", 3);
  site.pass(minutes{12});

  site.cut_off({subscriber, witness});
  site.pass(minutes{15});
  reconnect();

  EXPECT_THAT(heard.events, ElementsAre("delivered"));
  std::vector<std::pair<std::uint64_t, std::uint64_t>> numbers;
  for (const Seen& seen : heard.items)
    if (const auto* gap = std::get_if<Gap>(&seen.item); gap != nullptr && gap->cause.empty())
      numbers.emplace_back(gap->first, gap->last);
  EXPECT_THAT(numbers, ElementsAre(testing::Pair(2, 4)));
}

using MissedCommit = TrueAnswers;

TEST_F(MissedCommit, IsAGapIfTheReplicasHaveForgottenTheStream) {
  const std::uint32_t subscriber = site.add_device(false);
  const std::uint32_t publisher = site.add_device(false);
  const auto topic = open(publisher, "t", Contract{.reliability = Reliability::uniform});
  const Heard& heard = subscribe(subscriber, "t");
  const Heard& witness = subscribe(0, "t");
  site.pass(seconds{10});
  publish(topic, "first");
  site.pass(seconds{1});

  pause_servers(true);
  ASSERT_TRUE(TopicAccess::publish(*topic, bytes("held"), {}));
  site.pass(milliseconds{500});
  site.cut_off({subscriber});
  pause_servers(false);
  site.pass(seconds{10});
  ASSERT_THAT(witness.events, ElementsAre("first", "held"));
  site.lifecycle().leave(publisher);
  site.pass(minutes{20});
  for (std::uint32_t node = 0; node < 3; ++node) site.crash(node);
  for (std::uint32_t node = 0; node < 3; ++node) site.lifecycle().start(node);
  site.pass(minutes{1});
  reconnect();

  EXPECT_THAT(heard.events, ElementsAre("first"));
  const auto names_held_event = [](const Seen& seen) {
    const auto* gap = std::get_if<Gap>(&seen.item);
    return gap != nullptr && gap->reason == Gap::Reason::expired && gap->first == 2 && gap->last == 2;
  };
  EXPECT_EQ(std::ranges::count_if(heard.items, names_held_event), 1);
}

}  // namespace
}  // namespace boato::sim
