// SPDX-License-Identifier: Apache-2.0
// Scripted cases of the engine's API that wait for timers or need crashes.
#include "node/engine/api/name_calls.hpp"
#include "node/engine/delivery/item_source.hpp"
#include "overlay/membership/directory.hpp"
#include "tests/sim/engine_site.hpp"

#include <set>

namespace boato::sim {
namespace {

class WholePeers : public testing::Test {
 protected:
  static constexpr Duration within = std::chrono::seconds{10};

  void publish(const Topic& topic, int count) {
    for (int i = 0; i < count; ++i) {
      const std::string text = std::to_string(i);
      ASSERT_TRUE(TopicAccess::publish(topic, bytes(text), {.key = text}));
    }
    site_.pass(std::chrono::seconds{2});
  }
  // Polls as an application does, and returns the topics of the events.
  std::set<std::string> poll(const Subscription& subscription, int times) {
    std::set<std::string> topics;
    for (ItemSource& source = *SubscriptionAccess::source(subscription); times > 0; --times) {
      const auto items = source.take_items(256);
      if (!items) std::ignore = site_.await(0, source.commit_ahead());
      for (const Item& item : items ? *items : std::vector<Item>{})
        if (const auto* event = std::get_if<Event>(&item)) topics.emplace(event->topic());
      site_.pass(std::chrono::milliseconds{10});
    }
    return topics;
  }

  EngineSite site_{3};
  PeerCommon& peer_ = site_.peer(0);
};

TEST_F(WholePeers, APartitionWithoutAQuorumDoesNotStopTheCommitsOfTheOthers) {
  const Contract contract{.durability = Durability::disk, .replicas = 1};
  const auto topic = site_.await(0, declare_partitions_call(peer_, "t", 6, contract, within));
  ASSERT_TRUE(topic);
  const auto subscription =
      site_.await(0, subscribe_name_call(peer_, "t", {.durable = "d", .commit = Commit::before}, nullptr));
  ASSERT_TRUE(subscription);
  poll(*subscription, 300);
  publish(*topic, 60);
  site_.crash(1);
  site_.crash(2);

  std::set<std::string> available;
  const PeerCore& core = peer_.engine->core();
  core.directory().each([&](const TopicRecord& record) {
    if (record.replicas.has(peer_.id)) available.insert(record.name);
  });
  ASSERT_TRUE(!available.empty() && available.size() < 6);
  EXPECT_EQ(poll(*subscription, 100), available);
}

TEST_F(WholePeers, AMemberThatWaitsForACommitHearsOfTheLostQuorum) {
  const auto topic =
      site_.await(0, open_name_call(peer_, "t", Contract{.durability = Durability::disk}, within));
  ASSERT_TRUE(topic);
  publish(*topic, 200);
  int events = 0;
  bool lacks_quorum = false;
  const auto handler = [&](const Item& item) {
    events += std::holds_alternative<Event>(item) ? 1 : 0;
    const auto* status = std::get_if<Status>(&item);
    lacks_quorum = lacks_quorum || (status != nullptr && status->kind == Status::Kind::no_quorum);
  };
  const auto member = site_.await(
      0, subscribe_name_call(peer_, "t", {.from = Start::beginning(), .commit = Commit::before, .group = "g"},
                             handler));
  ASSERT_TRUE(member);
  for (int step = 0; step < 6000 && events < 10; ++step) site_.pass(std::chrono::milliseconds{10});
  site_.crash(1);
  site_.crash(2);
  site_.pass(std::chrono::seconds{10});

  EXPECT_TRUE(events >= 10 && events < 200) << events;
  EXPECT_TRUE(lacks_quorum);
}

}  // namespace
}  // namespace boato::sim
