// SPDX-License-Identifier: Apache-2.0
// The node register and its decisions, among whole peers without I/O.
#include "overlay/fleet/node_register.hpp"
#include "overlay/membership/directory.hpp"
#include "tests/core/lifecycle_lab.hpp"

namespace boato::lab {
namespace {

class StorageNodes : public testing::Test {
 protected:
  std::size_t add(NodeRole role, std::size_t seed = 0) {
    const std::size_t index = lab_.add(0, seed, role);
    lab_.pass(seconds{1});
    return index;
  }
  void add_nodes(std::size_t count) {
    for (; count > 0; --count) add(NodeRole::storage);
  }
  // Each side holds the peers on one side of `border`.
  void partition(std::size_t border) {
    lab_.can_dial = [border](std::size_t from, std::size_t to) { return (from < border) == (to < border); };
    lab_.drop = [this](const Lab::Packet& packet, wire::Kind) {
      return !lab_.can_dial(packet.from, packet.to);
    };
    lab_.pass(seconds{20});
  }
  Errc create(std::size_t peer, std::string_view name, Durability durability = Durability::memory) {
    Contract contract;
    contract.order = Order::total;
    contract.durability = durability;
    for (int attempt = 0; attempt < 50; ++attempt, lab_.pass(milliseconds{100})) {
      const auto tag = lab_.at(peer).core->open_topic(lab_.now(), name, contract, Use::publish);
      lab_.settle(peer);
      if (tag || tag.error() != Errc::would_block) return tag ? Errc{} : tag.error();
    }
    return Errc::would_block;
  }
  const TopicRecord& record(std::size_t peer) { return *lab_.at(peer).core->directory().find("t"); }

  Lab lab_{0};
};

TEST_F(StorageNodes, OfTwoEqualSidesOnlyTheOneWithTheOldestNodeCreates) {
  add_nodes(4);
  partition(2);
  EXPECT_EQ(create(3, "t"), Errc::no_quorum);
  EXPECT_EQ(create(1, "t"), Errc{});
  EXPECT_EQ(record(1).replicas.size(), 3U);
}

TEST_F(StorageNodes, ALinkToASeedThatHasNamedNoNodesFoundsNoSecondOverlay) {
  add_nodes(1);
  lab_.drop = [](const Lab::Packet& packet, wire::Kind kind) {
    return packet.from == 0 && (kind == wire::Kind::node_digest || kind == wire::Kind::node_push);
  };
  add(NodeRole::storage);
  add(NodeRole::storage, 1);
  lab_.pass(seconds{30});
  for (const auto& [id, node] : lab_.at(2).core->nodes().all()) EXPECT_EQ(node.seniority, 0U);

  lab_.drop = {};
  lab_.pass(seconds{30});
  EXPECT_EQ(create(2, "t"), Errc{});
  EXPECT_EQ(record(2).replicas.size(), 3U);
}

TEST_F(StorageNodes, TwoNodesThatAreCutOffTogetherGiveNoReceipt) {
  add_nodes(5);
  const TopicTag tag = lab_.open(0, Use::subscribe);
  lab_.pass(seconds{1});
  lab_.open(4, Use::publish);
  ASSERT_TRUE(lab_.gather(tag));
  partition(3);
  lab_.pass(minutes{1});
  lab_.publish(4, tag, "x");
  lab_.pass(minutes{1});
  EXPECT_FALSE(has_receipt(lab_.at(4), 1));

  partition(0);
  lab_.pass(minutes{2});
  EXPECT_TRUE(has_receipt(lab_.at(4), 1));
  EXPECT_EQ(times(lab_.at(0), "x"), 1U);
}

TEST_F(StorageNodes, ADeviceThatIsCutOffReportsNobodyAsDown) {
  add_nodes(3);
  const std::size_t device = add(NodeRole::relay);
  partition(device);
  lab_.pass(minutes{2});
  for (std::size_t node = 0; node < device; ++node)
    EXPECT_FALSE(lab_.at(device).core->nodes().is_absent(lab_.at(node).self.id));
}

TEST_F(StorageNodes, DevicesWithWorkingLinksReportASilentNode) {
  add_nodes(1);
  for (int i = 0; i < 3; ++i) add(NodeRole::relay);
  lab_.pass(seconds{10});
  partition(1);
  lab_.pass(minutes{1});
  EXPECT_TRUE(lab_.at(1).core->nodes().is_absent(lab_.at(0).self.id));
}

TEST_F(StorageNodes, ABurstOfNewNodesIsNotFlooded) {
  constexpr std::size_t count = 60;
  lab_.checks_invariants = false;
  add_nodes(1);
  for (; lab_.size() < count; lab_.pass(milliseconds{20})) lab_.add(0, 0, NodeRole::relay);
  lab_.pass(seconds{30});
  for (std::size_t node = 0; node < count; ++node) EXPECT_EQ(lab_.at(node).core->nodes().all().size(), count);
  EXPECT_LT(lab_.sent[wire::Kind::node_push], count * count);
}

TEST_F(StorageNodes, BothEndsOfACongestedLinkWaitLongerForAnswers) {
  lab_.other_hosts = true;
  add_nodes(2);
  const std::size_t device = add(NodeRole::relay);
  lab_.pass(seconds{10});
  PeerCore& core = *lab_.at(device).core;
  core.on_transfer(lab_.now(), core.links().all().front().id, {.is_delayed = true}, lab_.now());
  lab_.settle(device);
  lab_.pass(milliseconds{10});
  partition(device);
  EXPECT_EQ(core.links().size(), 2U);
  lab_.pass(minutes{1});
  EXPECT_EQ(core.links().size(), 0U);
}

TEST_F(StorageNodes, AnIdleLinkSurvivesTheStartOfAnUploadBesideIt) {
  lab_.other_hosts = true;
  add_nodes(2);
  const std::size_t device = add(NodeRole::relay);
  lab_.pass(seconds{10});
  const auto link = [&](std::size_t from, std::size_t to) {
    const LinkInfo* found = lab_.at(from).core->links().find(lab_.at(to).self.id);
    return found ? found->id : LinkId{};
  };
  const LinkId idle = link(device, 1);
  lab_.drop = [&](const Lab::Packet& packet, wire::Kind) {
    return packet.from == device || (packet.from == 1 && packet.to == device);
  };
  for (int turn = 0; turn < 20; ++turn, lab_.pass(milliseconds{500})) {
    lab_.at(device).core->on_transfer(lab_.now(), link(device, 0), {.sent = TopicMask::all()}, lab_.now());
    lab_.at(0).core->on_transfer(lab_.now(), link(0, device), {.is_receiving = true}, lab_.now());
    lab_.settle(0);
  }
  EXPECT_EQ(link(device, 1), idle);
  EXPECT_NE(link(1, device), LinkId{});
}

TEST_F(StorageNodes, ATopicIsNotCreatedOnNodesThatAreDown) {
  add_nodes(2);
  lab_.add(wire::flag_storage, 0, NodeRole::storage);
  lab_.pass(seconds{5});
  lab_.kill(2);
  lab_.pass(seconds{20});
  EXPECT_EQ(create(0, "t", Durability::disk), Errc::no_quorum);
  EXPECT_EQ(lab_.at(0).core->directory().find("t"), nullptr);
}

TEST_F(StorageNodes, ProgramsAreReplicasOnlyWhileThereIsNoStorageNode) {
  for (int programs = 0; programs < 3; ++programs) add(NodeRole::program);
  ASSERT_EQ(create(0, "t"), Errc{});
  EXPECT_EQ(record(0).replicas.size(), 3U);
  const std::size_t node = add(NodeRole::storage);
  ASSERT_EQ(create(0, "later"), Errc{});
  EXPECT_THAT(lab_.at(0).core->directory().find("later")->replicas.voters(),
              testing::ElementsAre(lab_.at(node).self.id));
}

TEST_F(StorageNodes, AMinorityNeverForgetsTheMajority) {
  add_nodes(3);
  partition(1);
  lab_.checks_invariants = false;
  lab_.pass(minutes{25});
  EXPECT_EQ(lab_.at(0).core->nodes().storage_nodes(), 3U);
  EXPECT_EQ(lab_.at(1).core->nodes().storage_nodes(), 2U);
  EXPECT_EQ(create(0, "t"), Errc::no_quorum);
}

TEST_F(StorageNodes, ATopicOutlivesMoreReplicaChangesThanItsRecordCanList) {
  lab_.checks_invariants = false;
  lab_.dials_refused = true;
  add_nodes(3);
  ASSERT_EQ(create(0, "t"), Errc{});
  lab_.pass(seconds{1});
  std::size_t newest = 0;
  for (std::size_t old = 0; old < legacy_changes_max + 10; ++old) {
    newest = add(NodeRole::storage, old + 2);
    lab_.kill(old);
    lab_.pass(seconds{1});
    ASSERT_TRUE(lab_.at(newest).core->forget_node(lab_.now(), lab_.at(old).self.id));
    lab_.settle(newest);
    lab_.pass(seconds{2});
    ASSERT_TRUE(record(newest).replicas.has(lab_.at(newest).self.id)) << old;
  }
  EXPECT_LT(record(newest).changes.size(), legacy_changes_max);
}

TEST(Starvation, RepeatedLatenessMarksTheLinksOfALargeOverlay) {
  Lab lab{0};
  for (int i = 0; i < 32; ++i) lab.add(0, 0, NodeRole::relay);
  lab.pass(std::chrono::seconds{20});
  PeerCore& core = *lab.at(5).core;
  core.on_deadline(lab.now() + std::chrono::seconds{2});
  EXPECT_FALSE(core.links().is_congested()) << "one pause";
  core.on_deadline(lab.now() + std::chrono::seconds{4});
  EXPECT_TRUE(core.links().is_congested());
}

}  // namespace
}  // namespace boato::lab
