// SPDX-License-Identifier: Apache-2.0
// The work of a peer with many idle topics is bounded, and an active topic does not wait behind them.
#include "overlay/queue/service.hpp"
#include "tests/core/lifecycle_lab.hpp"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace boato::lab {
namespace {

std::string topic_name(std::size_t number) { return "t" + std::to_string(number); }

using Declarations = std::map<std::string, Contract>;

Declarations disk_topics(std::size_t count) {
  Declarations topics;
  for (std::size_t i = 0; i < count; ++i)
    topics[topic_name(i)] = {.durability = Durability::disk, .replicas = 1};
  return topics;
}

// Peer 1 is the only replica of the topics. It restarts with a store that has them all.
void restart_replica(Lab& lab, const Declarations& topics) {
  lab.add(wire::flag_storage);
  lab.pass(seconds{5});
  std::vector<StoredTopic> store;
  for (const auto& [name, contract] : topics) {
    const TopicRecord& record = *lab.at(1).core->directory().find(lab.open(1, Use::publish, contract, name));
    std::vector<std::byte> founding;
    append_founding(record, founding);
    store.push_back({record.id, std::string{text(founding)}, {}, 1, {}});
    if (wire::is_decided(contract)) store.back().order.emplace_back();
  }
  lab.pass(seconds{5});
  lab.kill(1);
  lab.restart(1, 0, {}, std::move(store));
}

TEST(ManyTopics, ARestartedPeerOpensTheReplicasThatAreNeededFirst) {
  CoreConfig config;
  config.replicas_opened_at_once = 2;
  Lab lab{1, config};
  restart_replica(lab, disk_topics(10));
  const PeerCore& replica = *lab.at(1).core;
  EXPECT_TRUE(replica.topics().empty());
  EXPECT_TRUE(replica.recoveries().empty());

  lab.open(1, Use::publish, {}, "t3");
  const TopicTag joined = lab.open(0, Use::subscribe, {}, "t7");
  lab.pass(milliseconds{50});
  EXPECT_EQ(replica.topics().size(), 2U);
  EXPECT_TRUE(replica.topic(joined));

  lab.pass(seconds{10});
  EXPECT_EQ(replica.topics().size(), 10U);
}

TEST(ManyTopics, AHandoverCoversTheReplicasThatAreNotOpenYet) {
  CoreConfig config;
  config.replicas_opened_at_once = 2;
  Lab lab{1, config};
  restart_replica(lab, disk_topics(10));

  EXPECT_EQ(lab.at(1).core->hand_over(lab.now()).size(), 10U);
}

TEST(ManyTopics, TheKeeperOfABoundQueueStartsAtOnce) {
  CoreConfig config;
  config.replicas_opened_at_once = 2;
  Lab lab{1, config};
  Declarations queues;
  for (std::size_t i = 0; i < 10; ++i) {
    queue::Settings settings;
    if (i == 4) settings.pattern = "logs/#";
    queues[queue::topic_of(topic_name(i))] = queue::contract_of(settings, Durability::disk, 1);
  }
  restart_replica(lab, queues);
  queue::Port port;
  port.open = [](Time, const std::string&) { return std::optional<TopicTag>{}; };
  queue::Service service{{}, *lab.at(1).core, std::move(port), {}, {}};

  service.run(lab.now());

  ASSERT_EQ(service.keepers().size(), 1U);
  EXPECT_EQ(service.keepers().begin()->second->context().topic, queue::topic_of("t4"));
}

TEST(ManyTopics, IdleVotersShareOneRateOfRetries) {
  Lab lab{3};
  lab.checks_invariants = false;
  lab.pass(seconds{5});
  lab.drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::canvass; };
  for (std::size_t i = 0; i < 600; ++i)
    lab.open(0, Use::publish, Contract{.order = Order::total}, topic_name(i));
  lab.pass(seconds{1});

  // Each of three peers retries 1,000 times a second after a burst of 256, and asks two others.
  EXPECT_GT(lab.sent[wire::Kind::canvass], 1000U);
  EXPECT_LE(lab.sent[wire::Kind::canvass], 3 * 2 * 1256U);
}

TEST(ManyTopics, AntiEntropyFindsTheOneTopicThatHasChanged) {
  Lab lab{2};
  lab.pass(seconds{5});
  TopicTag tag;
  for (std::size_t i = 0; i < 40; ++i) {
    lab.open(0, Use::subscribe, {}, topic_name(i));
    lab.pass(milliseconds{100});
    tag = lab.open(1, Use::subscribe, {}, topic_name(i));
  }
  lab.open(0, Use::publish, {}, topic_name(39));
  lab.pass(minutes{2});
  lab.drop = [](const Lab::Packet&, wire::Kind kind) {
    return kind == wire::Kind::cast || kind == wire::Kind::have || kind == wire::Kind::news;
  };

  lab.publish(0, tag, "lost");
  lab.pass(seconds{30});

  EXPECT_EQ(ids_of(lab.at(1)), std::vector<std::uint64_t>{1});
}

}  // namespace
}  // namespace boato::lab
