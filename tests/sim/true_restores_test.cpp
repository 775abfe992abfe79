// SPDX-License-Identifier: Apache-2.0
// A device that runs through a restore must bring nothing of the former log into the restored one.
#include "tests/sim/true_answers.hpp"

#include <tuple>

namespace boato::sim {
namespace {

// A running node would tell the empty servers of the former topic, and the restore would refuse its name.
enum class Survivor : std::uint8_t { running_leaf, suspended_leaf, suspended_node };

class RunningThroughARestore : public TrueAnswers,
                               public testing::WithParamInterface<std::tuple<Survivor, Order>> {
 protected:
  void replace_servers() {
    for (std::uint32_t server = 0; server < 3; ++server) {
      site.crash(server);
      site.lifecycle().wipe_disk(server);
      site.lifecycle().replace_key(server);
    }
    for (std::uint32_t server = 0; server < 3; ++server) site.lifecycle().start(server);
    site.pass(seconds{15});
  }
};

TEST_P(RunningThroughARestore, AddsNoEventToTheHistoryButItsOwn) {
  const auto [survivor, order] = GetParam();
  const bool is_leaf = survivor != Survivor::suspended_node,
             is_suspended = survivor != Survivor::running_leaf;
  const Contract contract{.order = order, .durability = Durability::disk};
  const std::uint32_t device = site.add_device(is_leaf);
  ASSERT_TRUE(open(0, "t", contract));
  const Heard& running = subscribe(device, "t");
  publish(open(device, "t"), "reading");
  publish(open(0, "t"), "command");
  site.pass(seconds{2});
  ASSERT_THAT(running.events, ElementsAre("reading", "command"));

  const TopicTag former = site.core(0).directory().find("t")->tag;
  site.lifecycle().pause(device);
  replace_servers();
  if (!is_suspended) site.lifecycle().resume(device);
  site.pass(seconds{10});
  site.core(0).set_restored(site.clock_of(0), {"t", former});
  const auto restored = open(0, "t", contract);
  publish(restored, "copy of reading");
  publish(restored, "copy of command");
  site.pass(seconds{3});
  const Heard& fresh = subscribe(0, "t");
  if (is_suspended) site.lifecycle().resume(device);
  site.pass(seconds{20});
  publish(open(device, "t"), "answer");
  site.pass(seconds{20});
  const Heard& history = subscribe(0, "t", {.from = Start::beginning()});
  site.pass(minutes{2});

  EXPECT_THAT(fresh.events, ElementsAre("answer"));
  // The device's stream continues, and the restored replicas cannot date its first event.
  EXPECT_THAT(fresh.gaps, testing::Each("late_start"));
  EXPECT_THAT(history.events, testing::UnorderedElementsAre("copy of reading", "copy of command", "answer"));
  EXPECT_THAT(history.gaps, IsEmpty());
  EXPECT_EQ(history.history, 3U);
  EXPECT_EQ(std::ranges::count(running.events, "command"), 1);
  EXPECT_EQ(std::ranges::count(running.events, "answer"), 1);
}
INSTANTIATE_TEST_SUITE_P(Kinds, RunningThroughARestore,
                         testing::Combine(testing::Values(Survivor::running_leaf, Survivor::suspended_leaf,
                                                          Survivor::suspended_node),
                                          testing::Values(Order::none, Order::fifo, Order::causal)));

}  // namespace
}  // namespace boato::sim
