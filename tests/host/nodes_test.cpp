// SPDX-License-Identifier: Apache-2.0
#include <boato/nodes.hpp>

#include "tests/host/lab.hpp"

namespace boato {
namespace {

Options storage_node(std::string name) {
  Options options;
  options.name = std::move(name);
  options.set = {{"node.storage", "true"}};
  return options;
}

TEST(Nodes, IdleProgramsHoldNoReplicasBesideAStorageNode) {
  Peer node = started(storage_node("server"));
  std::vector<Peer> programs;
  programs.reserve(4);
  while (programs.size() < 4) programs.push_back(joined(node));
  ASSERT_TRUE(programs.front().queue("jobs", QueueOptions{}, patience).has_value());
  for (Peer& program : programs) EXPECT_TRUE(program.close(patience)->at_risk.empty());
  auto queue = node.queue("jobs", std::nullopt, patience);
  ASSERT_TRUE(queue.has_value());
  EXPECT_TRUE(queue->put(bytes("x"))->wait(patience).has_value());
}

TEST(Nodes, AreListedCheckedAndForgottenByName) {
  Peer first = started(storage_node("first"));
  Contract ordered;
  ordered.order = Order::total;
  ordered.replicas = 1;
  const Topic topic = opened(first, "t", ordered);
  Peer program = joined(first);
  const auto nodes = list_nodes(program, patience);
  ASSERT_TRUE(nodes.has_value());
  ASSERT_EQ(nodes->size(), 1U);
  EXPECT_EQ(nodes->front().name, "first");
  EXPECT_EQ(nodes->front().state, NodeInfo::State::up);
  EXPECT_THAT(*check_node(first, "first"), testing::ElementsAre(testing::Field(&TopicAtRisk::topic, "t")));
  EXPECT_EQ(code(forget_node(program, "first")), Errc::conflict);
  EXPECT_EQ(code(forget_node(program, "second")), Errc::no_such);
}

TEST(Nodes, CloseHandsTheOnlyReplicaOver) {
  Peer first = started(storage_node("first"));
  Contract ordered;
  ordered.order = Order::total;
  ordered.replicas = 1;
  ASSERT_TRUE(opened(first, "t", ordered).publish(bytes("one"))->wait(patience).has_value());
  Peer second = joined(first, storage_node("second"));
  Topic topic = opened(second, "t");
  EXPECT_TRUE(first.close(patience)->at_risk.empty());
  EXPECT_EQ(topic.publish(bytes("two"))->wait(patience)->number, 2U);
  EXPECT_THAT(second.close(patience)->at_risk, testing::ElementsAre("t"));
}

}  // namespace
}  // namespace boato
