// SPDX-License-Identifier: Apache-2.0
// New nodes join the only node of an overlay, while it and they crash and start within milliseconds. None of
// them may call the topic of that first node absent.
#include "overlay/fleet/node_register.hpp"
#include "tests/sim/storm.hpp"

namespace boato::sim {
namespace {

class JoinStorm : public TrueAnswers, public testing::WithParamInterface<int> {
 protected:
  static constexpr std::uint32_t nodes = 4, without_folder = 2;

  JoinStorm() : TrueAnswers{{}, 1, seconds{2}} {
    for (std::uint32_t node = 1; node < nodes; ++node) {
      site.lifecycle().add_peer();
      node == without_folder ? site.lifecycle().machine(node).make_memory_node() : site.disks().add(node);
      site.lifecycle().seeds().fix(node, {address_of(0), address_of(node - 1)});
    }
  }

  void toggle(std::uint32_t node) {
    is_up_.at(node) = !is_up_.at(node);
    if (!is_up_.at(node)) return site.crash(node);
    if (node == without_folder) site.lifecycle().replace_key(node);
    site.lifecycle().start(node);
  }
  void look_up(std::uint32_t node) {
    start_call<Topic>(site.peer(node), find_name_call(site.peer(node), "t", within),
                      [this, node](const Result<Topic>& topic) {
                        if (!topic && topic.error().code == Errc::no_such) denials_.push_back(node);
                      });
  }

  Rng rng_{static_cast<std::uint64_t>(GetParam())};
  std::array<bool, nodes> is_up_{true};
  std::vector<std::uint32_t> denials_;
};
INSTANTIATE_TEST_SUITE_P(Seeds, JoinStorm, testing::ValuesIn(storm_seeds(100)));

TEST_P(JoinStorm, DeniesNoTopicOfTheFirstNode) {
  ASSERT_TRUE(open(0, "t", on_disk));

  for (int step = 0; step < 30; ++step) {
    const auto node = static_cast<std::uint32_t>(rng_.chance(0.3) ? 0 : rng_.below(nodes));
    if (!is_up_.at(node) || rng_.chance(node == 0 ? 0.8 : 0.2)) toggle(node);
    for (std::uint32_t each = 1; each < nodes; ++each)
      if (is_up_.at(each)) look_up(each);
    site.pass(milliseconds{rng_.below(1U << rng_.below(11))});
  }
  if (!is_up_[0]) toggle(0);
  site.pass(seconds{25});

  EXPECT_THAT(denials_, IsEmpty());
  for (std::uint32_t node = 1; node < nodes; ++node) {
    if (!is_up_.at(node)) continue;
    EXPECT_TRUE(site.await(node, find_name_call(site.peer(node), "t", within))) << node;
  }
}

class FullDirectories : public TrueAnswers {
 protected:
  static constexpr std::size_t records_max = 6;
  static CoreConfig small_directory() {
    CoreConfig config;
    config.directory.records_max = records_max;
    return config;
  }
  FullDirectories() : TrueAnswers{small_directory()} {}
};

// The new node fills its directory from a node whose topics differ from those of the oldest node.
TEST_F(FullDirectories, DoNotHoldUpAnAdmission) {
  site.cut_off({2});
  site.pass(seconds{30});
  std::vector<Result<Topic>> in_use;
  for (const std::uint32_t node : {0U, 2U})
    for (std::size_t index = 0; index < records_max; ++index)
      in_use.push_back(open(node, std::to_string(node) + "/" + std::to_string(index) + "/t"));
  const std::uint32_t newcomer = site.lifecycle().add_peer();
  site.disks().add(newcomer);
  site.cut_off({2, newcomer});
  site.lifecycle().seeds().fix(newcomer, {address_of(2)});
  site.lifecycle().start(newcomer);
  site.pass(seconds{10});
  site.cut_off({});

  const PeerCore& core = site.peer(newcomer).engine->core();
  EXPECT_TRUE(site.await([&] { return core.nodes().find(core.self().id)->seniority > 0; }));
  EXPECT_EQ(core.directory().find("0/0/t"), nullptr);
}

}  // namespace
}  // namespace boato::sim
