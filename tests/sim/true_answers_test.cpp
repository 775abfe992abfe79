// SPDX-License-Identifier: Apache-2.0
// What writes and subscriptions deliver while a peer is out of touch.
#include "tests/sim/true_answers.hpp"

#include "node/engine/api/key_value.hpp"
#include "node/engine/api/machine_replica.hpp"

namespace boato::sim {
namespace {

TEST_F(TrueAnswers, AnEventGetsTheContractOfAPrefixTopicThatItsPublisherLearnsLate) {
  const std::uint32_t device = site.add_device(false);
  const Heard &by_name = subscribe(1, "dev/1"), &by_pattern = subscribe(2, "dev/+");
  const auto topic = open(device, "dev/1");
  site.pass(seconds{5});
  publish(topic, "early");
  site.pass(seconds{5});
  site.cut_off({device});
  ASSERT_TRUE(open(0, "dev/#", on_disk));
  site.pass(seconds{5});
  const auto late = TopicAccess::publish(*topic, bytes("late"), {});
  site.pass(seconds{30});
  reconnect();
  const auto receipt = site.receipt(late);
  publish(topic, "new");
  const Heard& history = subscribe(0, "dev/1", {.from = Start::beginning()});
  site.pass(seconds{10});

  ASSERT_TRUE(receipt) << receipt.error().detail;
  EXPECT_THAT(history.events, ElementsAre("late", "new"));
  EXPECT_THAT(by_name.events, ElementsAre("early", "late", "new"));
  EXPECT_THAT(by_pattern.events, ElementsAre("early", "late", "new"));
}

TEST_F(TrueAnswers, AMachineWithTheDefaultContractGainsAReplicaAfterItsOperationsHaveExpired) {
  struct Word {
    std::string text;
    int snapshots = 0;
    std::shared_ptr<MachineReplica> replica;
    Subscription subscription;
  };
  std::array<Word, 3> words;
  const auto start = [&](std::uint32_t peer) {
    Word& word = words.at(peer);
    Machine::Options options;
    options.apply = [&word](const Event& event) { return word.text += event.text(); };
    options.snapshot = [&word] { return ++word.snapshots, word.text; };
    options.restore = [&word](std::string_view state) { word.text = state; };
    word.replica = std::make_shared<MachineReplica>(std::move(options), site.peer(peer));
    word.replica->begin(*site.await(peer, word.replica->open_topic(site.peer(peer), "word", within)));
    word.subscription = std::move(*site.await(peer, word.replica->subscribe(site.peer(peer), true)));
    site.pass(seconds{5});
  };
  start(0);
  start(1);
  for (const char* letter : {"a", "b", "c"}) {
    ASSERT_TRUE(words[0].replica->send(bytes(letter), {}, {}, nullptr));
    site.pass(minutes{6});
  }
  site.pass(minutes{10});
  start(2);
  ASSERT_TRUE(words[2].replica->send(bytes("d"), {}, {}, nullptr));
  site.pass(seconds{5});

  for (const Word& word : words) EXPECT_EQ(word.text, "abcd");
  EXPECT_EQ(words[0].snapshots + words[1].snapshots, 1);
}

// The parameter says whether the parent has a subscriber.
class BehindACutOffParent : public TrueAnswers, public testing::WithParamInterface<bool> {};

TEST_P(BehindACutOffParent, ALeafGetsAReceiptOnlyFromASubscriber) {
  const std::uint32_t leaf = site.add_device(true), parent = site.parent_of(leaf);
  site.cut_off({leaf, parent});
  site.pass(seconds{30});
  const auto at_parent = open(parent, "t");
  if (GetParam()) subscribe(parent, "t");
  const auto at_leaf = open(leaf, "t");
  ASSERT_TRUE(at_leaf) << at_leaf.error().detail;
  site.pass(seconds{5});
  const auto sent = TopicAccess::publish(*at_leaf, bytes("x"), {});
  site.pass(seconds{30});

  EXPECT_EQ(TopicAccess::awaited_by(*sent) == nullptr, GetParam());
  reconnect();
  EXPECT_TRUE(site.receipt(sent));
}
INSTANTIATE_TEST_SUITE_P(Kinds, BehindACutOffParent, testing::Bool());

TEST_F(TrueAnswers, AnOfflineLeafKnowsAllPartitionsOfATopicThatItHasUsed) {
  ASSERT_TRUE(site.await(0, declare_partitions_call(site.peer(0), "clicks", 4, on_disk, within)));
  const std::uint32_t device = site.add_device(true);
  publish(open(device, "clicks/2"), "online");
  site.pass(seconds{5});
  restart_cut_off(device);

  const auto topic = open(device, "clicks");
  ASSERT_TRUE(topic) << topic.error().detail;
  EXPECT_EQ(topic->partitions(), 4U);
  for (const char* key : {"a", "b", "c", "d", "e", "f"})
    EXPECT_TRUE(site.receipt(
        TopicAccess::publish(*topic, bytes("offline"), {.key = key, .receipt = ReceiptLevel::accepted})));
}

TEST_F(TrueAnswers, AnOfflineLeafDoesNotAcceptWhatItsOutboxLacks) {
  const std::uint32_t device = site.add_device(true);
  ASSERT_TRUE(open(0, "readings", on_disk));
  restart_cut_off(device);
  const Heard& local = subscribe(device, "readings");
  const auto topic = open(device, "readings");
  ASSERT_TRUE(topic) << topic.error().detail;

  const auto sent = TopicAccess::publish(*topic, bytes("x"), {.receipt = ReceiptLevel::accepted});
  site.pass(seconds{10});
  EXPECT_FALSE(TopicAccess::receipt(*sent));
  EXPECT_THAT(local.events, ElementsAre("x"));
  reconnect();
  EXPECT_EQ(TopicAccess::receipt(*sent)->reached, ReceiptLevel::stored);
}

TEST_F(TrueAnswers, ASentKeyIsNeverRefused) {
  const auto map = site.await(0, open_keys_call(site.peer(0), "map", true, within));
  ASSERT_TRUE(site.await(0, write_key_call(*map, bytes("1"), {.key = "k"}, std::nullopt, within)));
  site.cut_off({0});

  const auto written =
      site.await(0, write_key_call(*map, bytes("2"), {.key = "k"}, std::nullopt, minutes{1}));

  ASSERT_FALSE(written);
  EXPECT_EQ(written.error().code, Errc::timeout);
  EXPECT_THAT(written.error().detail, testing::HasSubstr("replicas of map are needed"));
}

TEST_F(TrueAnswers, AWriteWaitsThroughAMissingQuorum) {
  const auto topic = open(0, "t", on_disk);
  site.cut_off({0});
  site.pass(seconds{30});
  const auto sent = TopicAccess::publish(*topic, bytes("x"), {});
  ASSERT_EQ(TopicAccess::receipt(*sent).error().code, Errc::no_quorum);

  site.cut_off({});

  EXPECT_TRUE(site.receipt(sent));
}

TEST_F(TrueAnswers, ALeafWithAFilterGetsWhatItsNewParentHasNeverHad) {
  const std::uint32_t source = site.add_device(false), leaf = site.add_device(true);
  const Heard& alarms = subscribe(leaf, "alarms", {.where = "$key = '0'"});
  site.pass(seconds{5});
  const auto topic = open(source, "alarms");
  publish(topic, "before");
  site.pass(seconds{5});
  site.cut_off({leaf});
  for (std::uint32_t server = 0; server < 3; ++server) {
    site.crash(server);
    site.lifecycle().start(server);
    site.pass(seconds{10});
  }
  publish(topic, "missed", 3);
  reconnect();

  EXPECT_THAT(alarms.events, ElementsAre("before", "missed"));
}

class ShortCaches : public TrueAnswers {
 protected:
  static CoreConfig config() {
    CoreConfig core;
    core.cache.age_max = seconds{10};
    return core;
  }
  ShortCaches() : TrueAnswers{config()} {}
};

TEST_F(ShortCaches, APublisherSuppliesTheCauseThatAVanishedOneHasLeft) {
  const std::uint32_t office = site.add_device(false), laptop = site.add_device(false);
  ASSERT_TRUE(open(0, "orders", Contract{.order = Order::causal, .durability = Durability::disk}));
  const Heard& reader = subscribe(1, "orders");
  const Heard& local = subscribe(office, "orders");
  const auto at_laptop = open(laptop, "orders"), at_office = open(office, "orders");
  site.pass(seconds{5});
  publish(at_laptop, "hello");
  site.pass(seconds{5});
  site.cut_off({office, laptop});
  ASSERT_TRUE(TopicAccess::publish(*at_laptop, bytes("draft"), {}));
  ASSERT_TRUE(site.await([&] { return local.events.size() == 2; }));
  site.lifecycle().crash(laptop, true);
  site.pass(minutes{3});
  reconnect();

  publish(at_office, "order");
  site.pass(seconds{30});

  EXPECT_THAT(reader.events, ElementsAre("hello", "draft", "order"));
}

}  // namespace
}  // namespace boato::sim
