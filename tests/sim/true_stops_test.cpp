// SPDX-License-Identifier: Apache-2.0
// What the nodes report when they stop at nearly the same time, while spare nodes can take over their topics.
#include "overlay/roster/roster.hpp"
#include "tests/sim/true_answers.hpp"

namespace boato::sim {
namespace {

// The parameters are the kind of topic, the choice of a node, and the milliseconds between the two stops.
class TwoStops : public TrueAnswers, public testing::WithParamInterface<std::tuple<int, int, int>> {
 protected:
  TwoStops() : TrueAnswers{{}, 6} {}

  // Returns the replicas.
  std::vector<std::uint32_t> create_topic(int kind) {
    publish(open(0, "t", std::array{on_disk, ordered, Contract{.order = Order::total}}.at(kind)), "before",
            5);
    site.pass(seconds{2});
    return site.replicas_of("t");
  }
  void begin_stop(std::uint32_t node) {
    site.peer(node).engine->begin_close(seconds{10});
    stopping_.push_back(node);
  }
  // A process ends as soon as its engine has closed.
  void pass(Duration span) {
    for (const Time end = site.now() + span; site.now() < end; site.pass(milliseconds{5}))
      std::erase_if(stopping_, [&](std::uint32_t node) {
        const Engine& engine = *site.peer(node).engine;
        if (!engine.has_closed()) return false;
        unfinished.push_back(engine.close_report().unfinished);
        site.crash(node);
        return true;
      });
  }

  std::vector<std::vector<std::string>> unfinished;  // of each node that has ended

 private:
  std::vector<std::uint32_t> stopping_;
};
INSTANTIATE_TEST_SUITE_P(Delays, TwoStops,
                         testing::Combine(testing::Range(0, 3), testing::Range(0, 3),
                                          testing::Values(0, 10, 30, 60, 100, 200, 400, 1000)));

TEST_P(TwoStops, LeaveNoHandOverUnfinished) {
  const auto [kind, first, delay] = GetParam();
  const std::vector<std::uint32_t> replicas = create_topic(kind);

  begin_stop(replicas.at(first));
  pass(milliseconds{delay});
  begin_stop(replicas.at((first + 1) % 3));
  pass(seconds{11});

  EXPECT_THAT(unfinished, ElementsAre(IsEmpty(), IsEmpty()));
}

// The first node to stop is a replica, and another one has crashed. The second is a spare node.
TEST_P(TwoStops, LeaveNoHandOverUnfinishedIfOneIsOfASpareNode) {
  const auto [kind, spare, delay] = GetParam();
  const std::vector<std::uint32_t> replicas = create_topic(kind);
  std::vector<std::uint32_t> spares{0, 1, 2, 3, 4, 5};
  std::erase_if(spares, [&](std::uint32_t node) { return std::ranges::count(replicas, node) > 0; });
  site.crash(replicas.at(0));
  site.pass(seconds{1});

  begin_stop(replicas.at(1));
  pass(milliseconds{delay});
  begin_stop(spares.at(spare));
  pass(seconds{11});

  EXPECT_THAT(unfinished, ElementsAre(IsEmpty(), IsEmpty()));
}

// The third replica has a data folder and has said no farewell, so nothing proves that it has ended.
class AbsentReplica : public TrueAnswers {
 protected:
  void SetUp() override {
    publish(open(0, "t", Contract{.order = Order::total}), "before");
    for (std::uint32_t node = 0; node < 3; ++node) site.crash(node);
  }
  bool can_publish() {
    const auto topic = open(0, "t");
    return topic && site.receipt(TopicAccess::publish(*topic, bytes("after"), {}));
  }
  [[nodiscard]] std::uint64_t configuration() { return site.core(0).directory().find("t")->configuration(); }

  const Duration replace_after = CoreConfig{}.replication.succession.replace_after;
};

TEST_F(AbsentReplica, IsGivenUpByAMajorityThatHasLostItsLogInMemory) {
  site.lifecycle().start(0);
  site.lifecycle().start(1);

  site.pass(replace_after / 2);
  EXPECT_FALSE(wire::is_recovery(configuration()));
  site.pass(replace_after);

  EXPECT_TRUE(can_publish());
}

TEST_F(AbsentReplica, IsNotGivenUpByAMinority) {
  site.lifecycle().start(0);

  site.pass(2 * replace_after);

  EXPECT_FALSE(wire::is_recovery(configuration()));
}

TEST_F(TrueAnswers, ALeafThatRestartsAtOnceLeavesTheTopicsOfItsLastRun) {
  const std::uint32_t leaf = site.add_device(true);
  const std::uint32_t parent = site.parent_of(leaf);
  subscribe(leaf, "t");
  const auto topic = open(parent, "t");
  publish(topic, "before");
  site.lifecycle().seeds().fix(leaf, {address_of(parent)});

  site.crash(leaf);
  site.lifecycle().start(leaf);
  site.pass(seconds{30});

  const PeerCore& core = site.core(parent);
  ASSERT_EQ(site.parent_of(leaf), parent);
  EXPECT_EQ(core.roster(core.directory().find("t")->tag)->find(site.core(leaf).self().id), nullptr);
}

}  // namespace
}  // namespace boato::sim
