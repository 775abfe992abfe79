// SPDX-License-Identifier: Apache-2.0
// Unsigned topics on whole peers with disks: history, replicas, leaves, and a signed topic that replaces one.
#include <boato/compaction.hpp>

#include "overlay/membership/amendments.hpp"
#include "tests/sim/true_answers.hpp"
#include "tools/sim/campaign/swarm_play.hpp"
#include "tools/sim/programs/program_play.hpp"

namespace boato::sim {
namespace {

class UnsignedTopics : public TrueAnswers, public testing::WithParamInterface<Order> {
 protected:
  UnsignedTopics() : TrueAnswers{{}, 4} {}

  static Contract contract(Signing signing = Signing::none) {
    return {.order = GetParam(), .durability = Durability::disk, .signing = signing};
  }
  std::vector<std::string> history(std::uint32_t peer, const std::string& name = "t") {
    const Heard& heard = subscribe(peer, name, {.from = Start::beginning()});
    EXPECT_TRUE(site.await([&] { return heard.history.has_value(); }));
    return heard.events;
  }
  // The number of unsigned batches of "t" on the node's disk.
  std::size_t stored_unsigned(std::uint32_t node) {
    const Disk& disk = *site.disks().find(node);
    const TopicRecord& record = *site.core(node).directory().find("t");
    std::size_t count = 0;
    for (const StoredTopic& topic : disk.state())
      for (const StoredStream& stream :
           topic.topic == record.id ? topic.streams : std::vector<StoredStream>{}) {
        const ReadWish wish{
            {}, record.tag, record.id, {}, {{stream.key.publisher, stream.key.incarnation, {}, stream.upto}}};
        for (const auto& batch : disk.read(wish).second) count += wire::is_unsigned(batch) ? 1 : 0;
      }
    return count;
  }
  // A signed declaration with the same replicas, which is older than the unsigned one.
  std::vector<std::byte> older_signed_declaration() {
    const TopicRecord& record = *site.core(0).directory().find("t");
    return sign_creation(site.core(0).self(), {.name = "t",
                                               .contract = contract(Signing::publisher),
                                               .created_us = 1,
                                               .replicas = {record.founders, record.founder_incarnations}});
  }
};
INSTANTIATE_TEST_SUITE_P(Orders, UnsignedTopics, testing::Values(Order::fifo, Order::causal, Order::total));

TEST_P(UnsignedTopics, AReplicaCatchesUpAndEveryPeerReadsTheHistory) {
  const auto topic = open(site.add_device(false), "t", contract());
  const std::uint32_t replica = site.replicas_of("t").back();
  publish(topic, "before", 2);
  site.crash(replica);
  publish(topic, "meanwhile", 3);
  site.lifecycle().start(replica);
  site.pass(minutes{1});

  EXPECT_EQ(stored_unsigned(replica), 5U);
  for (const std::uint32_t peer : {0U, 1U, 2U, 3U, site.add_device(true)})
    EXPECT_THAT(history(peer), ElementsAre("before", "before", "meanwhile", "meanwhile", "meanwhile"))
        << peer;
}

TEST_P(UnsignedTopics, AnOutboxSignsWhatItKeeps) {
  ASSERT_TRUE(open(0, "t", contract()));
  const std::uint32_t leaf = site.add_device(true);
  const auto topic = open(leaf, "t");
  publish(topic, "online");
  site.cut_off({leaf});
  ASSERT_TRUE(TopicAccess::publish(*topic, bytes("offline"), {}));
  site.pass(minutes{1});
  restart_cut_off(leaf);
  reconnect();

  EXPECT_THAT(history(1), ElementsAre("online", "offline"));
  EXPECT_EQ(stored_unsigned(site.replicas_of("t").front()), 0U);
}

TEST_P(UnsignedTopics, TheNamesOfADomainAndOfAPrefixTopicAreUnsigned) {
  ASSERT_TRUE(open(0, "t", contract()));
  ASSERT_TRUE(open(0, "p/#", contract()));
  for (const auto& topic : {open(0, "member", Contract{.domain = "t"}), open(1, "p/1")}) {
    publish(topic, "event");
    EXPECT_EQ(topic->contract().signing, Signing::none);
    EXPECT_THAT(history(2, topic->name()), ElementsAre("event"));
  }
  ASSERT_TRUE(open(0, "signed", contract(Signing::publisher)));
  EXPECT_EQ(open(0, "other", Contract{.domain = "signed", .signing = Signing::none}).error().code,
            Errc::conflict);
}

// One replica learns of the signed topic only from the catalog of its next run.
TEST_P(UnsignedTopics, ASignedTopicKeepsOnlyWhatARunningPublisherSigns) {
  const std::uint32_t gone = site.add_device(false), running = site.add_device(false);
  publish(open(gone, "t", contract()), "of one that is gone");
  const auto topic = open(running, "t");
  publish(topic, "of one that runs");
  const Heard& live = subscribe(site.add_device(false), "t");
  site.pass(seconds{1});
  const std::vector<std::uint32_t> replicas = site.replicas_of("t");
  const auto declaration = older_signed_declaration();
  const std::uint32_t restarted = replicas[0] == 0 ? replicas[1] : replicas[0];
  ASSERT_EQ(stored_unsigned(restarted), 2U);
  site.crash(gone);
  site.crash(restarted);

  site.core(0).remember(site.clock_of(0), std::span{&declaration, 1}, {});
  site.folders().of(restarted).stored.declarations.push_back(declaration);
  site.pass(minutes{1});
  site.lifecycle().start(restarted);
  site.pass(minutes{2});
  publish(open(running, "t"), "signed");

  for (const std::uint32_t replica : replicas) {
    EXPECT_EQ(stored_unsigned(replica), 0U) << replica;
    EXPECT_THAT(history(replica), ElementsAre("of one that runs", "signed")) << replica;
  }
  EXPECT_THAT(live.gaps, testing::Not(IsEmpty()));
}

TEST_F(TrueAnswers, AnUnsignedTopicWithCheckpointsIsRefusedByName) {
  const Contract held{.order = Order::total, .hold = Hold::checkpoint, .signing = Signing::none};

  EXPECT_THAT(open(0, "t", held).error().detail, testing::HasSubstr("unsigned and have hold checkpoint"));
  EXPECT_THAT(open(0, "t", compacted(held)).error().detail, testing::HasSubstr("unsigned and compacted"));
}

class UnsignedPrograms : public testing::TestWithParam<std::uint64_t> {};
INSTANTIATE_TEST_SUITE_P(Seeds, UnsignedPrograms, testing::Range<std::uint64_t>(1, 5));

TEST_P(UnsignedPrograms, BreakNoRule) {
  const std::uint64_t seed = GetParam();
  const Scenario scenario = swarm_scenario(seed, {.peers_min = 4, .peers_max = 12});

  const Report report = play_programs(with_programs(scenario, seed, Signing::none), {.seed = seed});

  ASSERT_TRUE(report.good()) << report.violations.front().what
                             << "\nreplay: boato-sim swarm --programs --unsigned --seeds 1 --from " << seed;
  EXPECT_GT(report.figures.get("deliveries"), 0);
}

}  // namespace
}  // namespace boato::sim
