// SPDX-License-Identifier: Apache-2.0
// The work of a peer with many idle topics is bounded, and an active topic does not wait behind them.
#include "overlay/queue/service.hpp"
#include "overlay/sequencer/order_voter.hpp"
#include "tests/core/lifecycle_lab.hpp"

#include <gtest/gtest.h>

#include <array>
#include <map>
#include <string>

namespace boato::lab {
namespace {

std::string topic_name(std::size_t number) { return "t" + std::to_string(number); }

using Declarations = std::map<std::string, Contract>;

Declarations disk_topics(std::size_t count, Order order = Order::fifo) {
  Declarations topics;
  for (std::size_t i = 0; i < count; ++i)
    topics[topic_name(i)] = {.order = order, .durability = Durability::disk, .replicas = 1};
  return topics;
}

// The journal of a single voter that has committed its slot.
std::vector<std::vector<std::byte>> journal_of(Lab& lab, const TopicRecord& record) {
  SequencerConfig config;
  config.disk = true;
  const PeerCore& core = *lab.at(1).core;
  OrderVoter voter{config, record.replicas, lab.at(1).self, core.links(), record.tag, Rng{1}};
  Effects fx;
  std::vector<std::vector<std::byte>> journal;
  for (voter.flush(lab.now(), fx); !voter.records().empty(); voter.flush(lab.now(), fx))
    for (OrderRecord& written : std::exchange(voter.records(), {})) {
      journal.push_back(std::move(written.bytes));
      voter.on_synced(lab.now(), written.mark, fx);
    }
  EXPECT_TRUE(voter.has_committed_slot());
  return journal;
}

TopicId channel_of(const TopicRecord& record) {
  const std::vector<std::byte> founders = record.founders.packed();
  const std::array<Bytes, 2> parts{view(record.id), founders};
  return TopicId{toy_crypto().hash(personal("boato/1 order"), parts).raw};
}

// Adds peer 1 as the only replica of the topics. Returns a store that has them all.
std::vector<StoredTopic> add_replica(Lab& lab, const Declarations& topics) {
  lab.add(wire::flag_storage, 0, NodeRole::storage);
  lab.pass(seconds{5});
  std::vector<StoredTopic> store;
  for (const auto& [name, contract] : topics) {
    const TopicRecord& record = *lab.at(1).core->directory().find(lab.open(1, Use::publish, contract, name));
    std::vector<std::byte> founding;
    append_founding(record, founding);
    store.push_back({record.id, std::string{text(founding)}, {}, 1, {}});
    if (!wire::is_decided(contract)) continue;
    store.back().order = journal_of(lab, record);
    store.push_back({channel_of(record), {}, {}, 1, {}});
  }
  lab.pass(seconds{5});
  return store;
}

// Adds the single replica's decision to be the only member of the next configuration too.
void add_change(Lab& lab, StoredTopic& stored) {
  const Self& self = lab.at(1).self;
  const TopicRecord& record = *lab.at(1).core->directory().find(tag_of(stored.topic));
  const std::vector<std::byte> replicas = record.replicas.packed();
  std::array<std::byte, wire::statement_body_bytes_max> body{};
  const auto size = wire::encode_record(
      wire::Configuration{record.genesis_hash, 2, 1, self.id, self.incarnation, replicas}, body);
  std::array<std::byte, wire::statement_bytes_max> room{};
  stored.genesis += text(wire::sign_statement(
      *self.crypto, self.network, self.id, *self.secret,
      {wire::StatementType::configuration, self.incarnation, 2, Bytes{body}.first(*size)}, room));
}

void restart_replica(Lab& lab, std::vector<StoredTopic> store) {
  lab.kill(1);
  lab.restart(1, 0, {}, std::move(store));
}

TEST(ManyTopics, ARestartedPeerOpensTheReplicasThatAreNeededFirst) {
  CoreConfig config;
  config.replicas_opened_at_once = 2;
  Lab lab{1, config};
  restart_replica(lab, add_replica(lab, disk_topics(10)));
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

TEST(ManyTopics, AReplicaThatCannotVoteFromItsStoreOpensAtOnce) {
  CoreConfig config;
  config.replicas_opened_at_once = 2;
  Lab lab{1, config};
  std::vector<StoredTopic> store = add_replica(lab, disk_topics(10, Order::total));
  store[0].order.back().resize(2);  // the journal is damaged
  store[2].order.resize(1);         // the slot is not committed
  store[5].whole = 0;               // the order channel has not caught up
  const std::vector<TopicId> ids{store[0].topic, store[2].topic, store[4].topic, store[6].topic};

  restart_replica(lab, std::move(store));

  for (const TopicId& id : ids) EXPECT_EQ(lab.at(1).core->topic(tag_of(id)).has_value(), id != ids.back());
}

TEST(ManyTopics, OnlyAChangeOfReplicasThatIsNotCompleteOpensAReplicaAtOnce) {
  CoreConfig config;
  config.replicas_opened_at_once = 2;
  Lab lab{1, config};
  std::vector<StoredTopic> store = add_replica(lab, disk_topics(10));
  const TopicTag complete = tag_of(store[0].topic), incomplete = tag_of(store[1].topic);
  add_change(lab, store[0]);
  add_change(lab, store[1]);
  store[0].whole = 2;

  restart_replica(lab, std::move(store));

  const PeerCore& replica = *lab.at(1).core;
  ASSERT_EQ(replica.directory().find(complete)->configuration(), 2U);
  EXPECT_FALSE(replica.topic(complete));
  EXPECT_TRUE(replica.topic(incomplete));
}

TEST(ManyTopics, AHandoverCoversTheReplicasThatAreNotOpenYet) {
  CoreConfig config;
  config.replicas_opened_at_once = 2;
  Lab lab{1, config};
  restart_replica(lab, add_replica(lab, disk_topics(10)));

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
  restart_replica(lab, add_replica(lab, queues));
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
