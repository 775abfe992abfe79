// SPDX-License-Identifier: Apache-2.0
// The work of a peer with many idle topics is bounded, and an active topic does not wait behind them.
#include "tests/core/lifecycle_lab.hpp"

#include <gtest/gtest.h>

#include <string>

namespace boato::lab {
namespace {

std::string topic_name(std::size_t number) { return "t" + std::to_string(number); }

// Peer 1 is the only replica of `count` disk topics. It restarts with an intact store.
void restart_replica(Lab& lab, std::size_t count) {
  lab.add(wire::flag_storage);
  lab.pass(seconds{5});
  std::vector<StoredTopic> store;
  for (std::size_t i = 0; i < count; ++i) {
    const TopicTag tag =
        lab.open(1, Use::publish, Contract{.durability = Durability::disk, .replicas = 1}, topic_name(i));
    const TopicRecord& record = *lab.at(1).core->directory().find(tag);
    std::vector<std::byte> founding;
    append_founding(record, founding);
    store.push_back({record.id, std::string{text(founding)}, {}, 1, {}});
  }
  lab.pass(seconds{5});
  lab.kill(1);
  lab.restart(1, 0, {}, std::move(store));
}

TEST(ManyTopics, ARestartedPeerOpensTheReplicasThatAreNeededFirst) {
  CoreConfig config;
  config.replicas_opened_at_once = 2;
  Lab lab{1, config};
  restart_replica(lab, 10);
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
  restart_replica(lab, 10);

  EXPECT_EQ(lab.at(1).core->hand_over(lab.now()).size(), 10U);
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
