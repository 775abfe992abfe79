// SPDX-License-Identifier: Apache-2.0
// What a subscriber of a topic without replicas is told when it returns, and the overlay has no trace of the
// events that it may have missed.
#include "overlay/link/toy_crypto.hpp"
#include "tests/sim/true_answers.hpp"
#include "tools/sim/cluster/authority.hpp"

namespace boato::sim {
namespace {

class ReturningSubscriber : public TrueAnswers, public testing::WithParamInterface<bool> {
 protected:
  explicit ReturningSubscriber(std::uint32_t nodes = 3) : TrueAnswers{{}, nodes} {}

  void SetUp() override {
    device = site.add_device(GetParam());
    heard = &subscribe(device, "t");
    pattern = &subscribe(device, "+");
    site.pass(seconds{30});
  }
  // The publisher gets a receipt, because it sees no subscriber.
  void publish_and_leave(const std::string& topic = "t") {
    const std::uint32_t publisher = site.add_device(false);
    publish(open(publisher, topic), "event");
    site.lifecycle().leave(publisher);
    site.pass(seconds{2});
  }
  void crash_nodes() {
    for (std::uint32_t node = 0; node < 3; ++node) site.crash(node);
    site.pass(seconds{1});
  }
  void start_nodes() {
    for (std::uint32_t node = 0; node < 3; ++node) site.lifecycle().start(node);
  }

  std::uint32_t device = 0;
  Heard *heard = nullptr, *pattern = nullptr;
};
INSTANTIATE_TEST_SUITE_P(ProgramAndLeaf, ReturningSubscriber, testing::Bool());

TEST_P(ReturningSubscriber, GetsAGapIfTheNodesHaveRunWithoutIt) {
  crash_nodes();
  site.cut_off({device});
  start_nodes();
  publish_and_leave();
  crash_nodes();
  start_nodes();
  reconnect();

  EXPECT_THAT(heard->events, IsEmpty());
  EXPECT_THAT(heard->gaps, ElementsAre("absence"));
}

TEST_P(ReturningSubscriber, GetsAGapIfTheTopicHasEndedSinceItsLinksWereReset) {
  crash_nodes();
  site.cut_off({device});
  start_nodes();
  publish_and_leave();
  site.pass(minutes{4});
  reconnect();

  EXPECT_THAT(heard->events, IsEmpty());
  EXPECT_THAT(heard->gaps, ElementsAre("absence"));
}

// The parent of a leaf stays a member, and keeps the event.
TEST_P(ReturningSubscriber, GetsTheEventOrAGapAfterItWasCutOff) {
  site.cut_off({device});
  site.pass(minutes{3});
  publish_and_leave();
  site.pass(minutes{3});
  reconnect();

  EXPECT_EQ(heard->events.size(), GetParam() ? 1U : 0U);
  EXPECT_EQ(heard->gaps.size(), GetParam() ? 0U : 1U);
}

TEST_P(ReturningSubscriber, GetsAGapAfterItWasCutOffWithItsNode) {
  site.cut_off({device, GetParam() ? site.parent_of(device) : 0});
  site.pass(minutes{3});
  publish_and_leave();
  site.pass(minutes{3});
  reconnect();

  EXPECT_THAT(heard->events, IsEmpty());
  EXPECT_THAT(heard->gaps, ElementsAre("absence"));
}

TEST_P(ReturningSubscriber, GetsTheEventOrAGapAfterItWasSuspended) {
  site.lifecycle().pause(device);
  site.pass(minutes{3});
  publish_and_leave();
  site.pass(minutes{3});
  site.lifecycle().resume(device);
  site.pass(minutes{2});

  EXPECT_EQ(heard->events.size(), GetParam() ? 1U : 0U);
  EXPECT_EQ(heard->gaps.size(), GetParam() ? 0U : 1U);
}

TEST_P(ReturningSubscriber, GetsAGapInAPatternForATopicThatItHasNeverSeen) {
  heard->subscription.cancel();
  crash_nodes();
  site.cut_off({device});
  start_nodes();
  publish_and_leave("u");
  crash_nodes();
  start_nodes();
  reconnect();

  EXPECT_THAT(pattern->gaps, testing::Contains("absence"));
}

TEST_P(ReturningSubscriber, GetsAGapIfTheOtherSideOfAPartitionHasRestarted) {
  const std::uint32_t own = GetParam() ? site.parent_of(device) : 0;
  const Heard& at_node = subscribe(own, "u");
  const std::uint32_t publisher = site.add_device(false);
  site.cut_off({device, own});
  site.pass(seconds{15});
  publish(open(publisher, "u"), "event");
  site.crash(publisher);
  for (const std::uint32_t node : {(own + 1) % 3, (own + 2) % 3}) site.crash(node);
  for (const std::uint32_t node : {(own + 1) % 3, (own + 2) % 3}) site.lifecycle().start(node);
  reconnect();

  EXPECT_THAT(at_node.gaps, ElementsAre("absence"));
  EXPECT_THAT(heard->gaps, ElementsAre("absence"));
}

TEST_P(ReturningSubscriber, GetsAGapIfItHasStartedOffline) {
  restart_cut_off(device);
  const Heard& offline = begin_subscription(device, "u");
  site.pass(minutes{1});
  publish_and_leave("u");
  site.pass(minutes{3});
  reconnect();

  EXPECT_THAT(offline.gaps, testing::SizeIs(1));
}

TEST_F(TrueAnswers, AColdStartOfAllNodesCausesNoGap) {
  for (std::uint32_t node = 0; node < 3; ++node) site.crash(node);
  site.lifecycle().start(0);
  const Heard &named = begin_subscription(0, "t"), &pattern = begin_subscription(0, "+");
  for (const std::uint32_t node : {1U, 2U}) {
    site.pass(seconds{8});
    site.lifecycle().start(node);
  }
  site.pass(minutes{1});

  EXPECT_THAT(named.gaps, IsEmpty());
  EXPECT_THAT(pattern.gaps, IsEmpty());
}

// The subscribers create the topic at the same time, so each one later checks for members that it has missed.
TEST_F(TrueAnswers, AMemberThatRestartsInANewTopicCausesNoGap) {
  const Heard &first = begin_subscription(0, "t"), &second = begin_subscription(1, "t");
  begin_subscription(2, "t");
  site.pass(seconds{7});
  site.crash(2);
  site.lifecycle().start(2);
  subscribe(2, "t");
  site.pass(minutes{1});

  ASSERT_TRUE(first.is_ready && second.is_ready);
  EXPECT_THAT(first.gaps, IsEmpty());
  EXPECT_THAT(second.gaps, IsEmpty());
}

TEST_F(TrueAnswers, ANewLogIsReportedWithoutAPeer) {
  const std::uint32_t device = site.add_device(false);
  const auto topic = open(device, "t", Contract{.order = Order::total});
  const Heard& heard = subscribe(device, "t");
  publish(topic, "first log");
  for (std::uint32_t node = 0; node < 3; ++node) site.crash(node);
  for (std::uint32_t node = 0; node < 3; ++node) site.lifecycle().start(node);
  site.pass(minutes{1});
  publish(topic, "second log");

  const auto refusal = std::ranges::find_if(heard.items, [](const Seen& seen) {
    const auto* status = std::get_if<Status>(&seen.item);
    return status && status->kind == Status::Kind::topic_refused;
  });
  ASSERT_NE(refusal, heard.items.end());
  EXPECT_FALSE(std::get<Status>(refusal->item).peer.has_value());
}

TEST_F(TrueAnswers, ANodeThatStartsCutOffGetsAGapIfTheOthersHaveRestarted) {
  restart_cut_off(0);
  const Heard& pattern = begin_subscription(0, "+");
  site.pass(seconds{3});
  publish(open(1, "t"), "event");
  for (const std::uint32_t node : {1U, 2U}) site.crash(node);
  site.cut_off({});
  for (const std::uint32_t node : {1U, 2U}) site.lifecycle().start(node);
  site.pass(minutes{1});

  EXPECT_THAT(pattern.gaps, ElementsAre("absence"));
}

// A peer subscribes in its first run, before it has reached its seed.
class Newcomer : public TrueAnswers, public testing::WithParamInterface<std::string_view> {
 protected:
  Newcomer() : TrueAnswers{{}, 0, {}} {
    for (std::uint32_t node = 0; node < 3; ++node) site.disks().add(site.lifecycle().add_peer());
    site.lifecycle().add_peer();
    site.lifecycle().seeds().fix(0, {});
    for (const std::uint32_t peer : {1U, 2U, newcomer}) site.lifecycle().seeds().fix(peer, {address_of(0)});
    if (GetParam() == "node") site.disks().add(newcomer);
    if (GetParam() == "leaf") site.lifecycle().make_leaf(newcomer);
  }
  void start_nodes() {
    for (std::uint32_t node = 0; node < 3; ++node) site.lifecycle().start(node);
    site.pass(seconds{3});
  }
  void start_newcomer() {
    site.lifecycle().start(newcomer);
    pattern = &begin_subscription(newcomer, "+");
    named = &begin_subscription(newcomer, "t");
    site.pass(seconds{8});
  }
  // The event has no subscriber, and no process remembers its topic afterwards.
  void publish_and_crash_nodes() {
    publish(open(1, "t"), "event");
    for (std::uint32_t node = 0; node < 3; ++node) site.crash(node);
  }

  static constexpr std::uint32_t newcomer = 3;
  const Heard *pattern = nullptr, *named = nullptr;
};
INSTANTIATE_TEST_SUITE_P(Kinds, Newcomer, testing::Values("node", "program", "leaf"));

TEST_P(Newcomer, GetsAGapIfTheNodesHaveRestartedBeyondAPartition) {
  site.cut_off({newcomer});
  start_nodes();
  start_newcomer();
  publish_and_crash_nodes();
  start_nodes();
  reconnect();

  EXPECT_THAT(pattern->gaps, testing::Contains("absence"));
  EXPECT_THAT(named->gaps, ElementsAre("absence"));
}

TEST_P(Newcomer, GetsAGapIfOtherNodesHaveRunWhileItsSeedWasDown) {
  start_nodes();
  site.crash(0);
  start_newcomer();
  publish_and_crash_nodes();
  start_nodes();
  site.pass(minutes{1});

  EXPECT_THAT(pattern->gaps, testing::Contains("absence"));
  EXPECT_THAT(named->gaps, ElementsAre("absence"));
}

TEST_P(Newcomer, GetsAGapIfAPublisherHasComeAndGoneBeforeItsFirstContact) {
  site.cut_off({newcomer});
  start_nodes();
  start_newcomer();
  publish(open(1, "u"), "event");
  site.lifecycle().leave(1);
  site.pass(seconds{2});
  reconnect();

  EXPECT_THAT(pattern->events, IsEmpty());
  EXPECT_THAT(pattern->gaps, testing::Contains("absence"));
}

TEST_P(Newcomer, GetsNoGapIfItsSeedHasRunThroughout) {
  site.cut_off({newcomer});
  start_nodes();
  start_newcomer();
  reconnect();

  EXPECT_THAT(pattern->gaps, IsEmpty());
  EXPECT_THAT(named->gaps, IsEmpty());
}

TEST_P(Newcomer, GetsNoGapIfItHasStartedBeforeANewOverlay) {
  site.lifecycle().start(0);  // The host of the seed is on, and refuses connections.
  site.crash(0);
  start_newcomer();
  start_nodes();
  site.pass(minutes{1});

  EXPECT_THAT(pattern->gaps, IsEmpty());
  EXPECT_THAT(named->gaps, IsEmpty());
}

TEST_P(ReturningSubscriber, GetsNoGapIfANodeHasAlwaysRun) {
  for (std::uint32_t node = 0; node < 3; ++node) {
    site.crash(node);
    site.pass(seconds{2});
    site.lifecycle().start(node);
    site.pass(seconds{20});
  }
  site.reset_connections();
  site.pass(minutes{2});

  EXPECT_THAT(heard->gaps, IsEmpty());
  EXPECT_THAT(pattern->gaps, IsEmpty());
}

// The second parent joins the topic after the leaf's outage has begun, and ends before that outage is judged.
TEST_F(TrueAnswers, ALeafGetsNoGapForAParentThatHasServedItBriefly) {
  const std::uint32_t leaf = site.add_device(true), publisher = site.add_device(false);
  const Heard& heard = subscribe(leaf, "t");
  const auto topic = open(publisher, "t");
  site.pass(seconds{30});
  for (int restart = 0; restart < 2; ++restart) {
    const std::uint32_t parent = site.parent_of(leaf);
    site.crash(parent);
    site.pass(milliseconds{1500});
    site.lifecycle().start(parent);
    site.pass(milliseconds{2500});
    publish(topic, "event");
  }
  site.pass(minutes{1});

  EXPECT_THAT(heard.events, testing::SizeIs(2));
  EXPECT_THAT(heard.gaps, IsEmpty());
}

// A link refuses events while an earlier one has waited in it for two seconds.
TEST_F(TrueAnswers, ALeafGetsTheLastEventAfterItsLinkHasStalled) {
  const std::uint32_t leaf = site.add_device(true);
  const Heard& heard = subscribe(leaf, "t");
  const auto topic = open((site.parent_of(leaf) + 1) % 3, "t");
  subscribe(site.parent_of(leaf), "t");
  site.pass(seconds{5});
  site.cut_off({leaf});
  publish(topic, "first");
  site.pass(milliseconds{2300});
  publish(topic, "last");
  reconnect();

  EXPECT_THAT(heard.events, ElementsAre("first", "last"));
}

TEST_F(TrueAnswers, APatternGetsNoEventAgainWhenADeclarationRevivesARemovedTopic) {
  const Heard& heard = subscribe(0, "+");
  subscribe(2, "t");
  const auto topic = open(2, "t");
  site.pass(seconds{5});
  publish(topic, "event");
  site.cut_off({2});
  site.pass(seconds{15});
  ASSERT_TRUE(open(2, "t", Contract{.order = Order::none}));
  ASSERT_TRUE(site.await(0, remove_name_call(site.peer(0), "t")));
  reconnect();
  publish(open(2, "t"), "later");
  site.pass(seconds{5});

  EXPECT_THAT(heard.events, ElementsAre("event", "later"));
}

TEST_P(ReturningSubscriber, GetsTheEventOrAGapIfTheOtherSubscriberWasAbsentToo) {
  const std::uint32_t other = site.add_device(false);
  Heard& heard_by_other = subscribe(other, "t");
  site.pass(seconds{10});
  site.cut_off({device});
  site.lifecycle().pause(other);
  site.pass(seconds{20});
  publish_and_leave();
  site.lifecycle().resume(other);
  reconnect();

  // A leaf's parent has kept the event.
  for (const Heard* each : {heard, &heard_by_other}) {
    EXPECT_EQ(each->events.size(), GetParam() ? 1U : 0U);
    EXPECT_EQ(each->gaps.size(), GetParam() ? 0U : 1U);
  }
}

TEST_P(ReturningSubscriber, GetsTheEventAndNoGapIfAnotherSubscriberWasPresent) {
  subscribe(site.add_device(false), "t");
  site.pass(seconds{10});
  site.cut_off({device});
  site.pass(seconds{20});
  publish_and_leave();
  reconnect();

  EXPECT_THAT(heard->events, ElementsAre("event"));
  EXPECT_THAT(heard->gaps, IsEmpty());
}

class LeafWithAPattern : public TrueAnswers, public testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(ParentSubscribesOrNot, LeafWithAPattern, testing::Bool());

// The publisher gives a receipt before it knows of a subscriber, and crashes at some point of their joins.
TEST_P(LeafWithAPattern, GetsTheFirstEventOfACrashedPublisherOrAGap) {
  const std::uint32_t leaf = site.add_device(true), publisher = site.add_device(false);
  const Heard& heard = subscribe(leaf, "dev/#");
  if (GetParam()) subscribe(site.parent_of(leaf), "dev/#");
  site.pass(seconds{10});

  for (int ms = 40; ms <= 400; ms += 20) {
    const std::string name = "dev/" + std::to_string(ms);
    const auto topic = open(publisher, name);
    ASSERT_TRUE(topic && TopicAccess::publish(*topic, bytes(name), {}));
    site.pass(milliseconds{ms});
    site.crash(publisher);
    site.pass(seconds{1});
    site.lifecycle().start(publisher);
    site.pass(minutes{3});

    EXPECT_TRUE(std::ranges::count(heard.events, name) == 1 || heard.last_gap_at.contains(name)) << name;
  }
}

// The other subscriber has joined as late as the pattern, so it is no witness for the time before.
TEST_F(TrueAnswers, AnOutageDoesNotHideThatAPatternHasMatchedLate) {
  const std::uint32_t publisher = site.add_device(false);
  const Heard& heard = subscribe(0, "+");
  site.cut_off({0});
  publish(open(publisher, "t"), "event");
  site.lifecycle().leave(publisher);
  site.pass(seconds{1});
  subscribe(1, "t");
  site.cut_off({});
  ASSERT_TRUE(site.await([&] { return heard.is_ready; }));
  site.pass(seconds{4});
  site.lifecycle().pause(0);
  site.pass(seconds{3});
  site.lifecycle().resume(0);
  site.pass(minutes{2});

  EXPECT_THAT(heard.events, IsEmpty());
  EXPECT_THAT(heard.gaps, testing::Contains("absence"));
}

// The leaf ends before it has sent its earlier events to the new replicas.
TEST_F(TrueAnswers, AnOutboxDeliversAStreamThatBeganInAnImplicitTopic) {
  const std::uint32_t leaf = site.add_device(true);
  subscribe(leaf, "t");
  const auto topic = open(leaf, "t");
  publish(topic, "implicit", 2);
  start_call<Topic>(site.peer(0), open_name_call(site.peer(0), "t", ordered, within), [](const auto&) {});
  ASSERT_TRUE(site.await([&] { return !site.peer(leaf).engine->core().directory().find("t")->implicit; }));
  site.cut_off({leaf});
  site.reset_connections();
  ASSERT_TRUE(site.receipt(TopicAccess::publish(*topic, bytes("kept"), {.receipt = ReceiptLevel::accepted})));
  site.crash(leaf);
  const Heard& heard = subscribe(1, "t", {.from = Start::beginning()});
  site.lifecycle().start(leaf);
  reconnect();

  EXPECT_THAT(heard.events, testing::Contains("kept"));
}

TEST_F(TrueAnswers, APublisherThatBecomesAReplicaStillDatesItsOwnEvents) {
  Contract contract = on_disk;
  contract.replicas = 1;
  ASSERT_TRUE(open(0, "t", contract));
  const std::uint32_t replica = site.replicas_of("t").front(), subscriber = site.add_device(false);
  const Heard& heard = subscribe(subscriber, "t");
  site.pass(seconds{1});
  site.cut_off({subscriber});
  site.reset_connections();
  site.pass(seconds{2});
  publish(open((replica + 1) % 3, "t"), "new");
  PeerCore& core = site.peer(replica).engine->core();
  contract = core.directory().find("t")->contract;
  contract.replicas = 3;
  ASSERT_TRUE(core.update_topic(site.lifecycle().machine(replica).now(), "t", contract));
  site.pass(seconds{5});
  ASSERT_EQ(site.replicas_of("t").size(), 3U);
  reconnect();

  EXPECT_THAT(heard.events, ElementsAre("new"));
  EXPECT_THAT(heard.gaps, IsEmpty());
}

class NodesWithoutFolders : public TrueAnswers {
 protected:
  NodesWithoutFolders() : TrueAnswers{{}, 0, {}} {
    for (std::uint32_t node = 0; node < 2; ++node) {
      site.lifecycle().machine(site.lifecycle().add_peer()).make_memory_node();
      site.lifecycle().seeds().fix(node, {});
    }
  }
};

TEST_F(NodesWithoutFolders, RecoverATopicWhoseUnlistedReplicaHasLeft) {
  site.lifecycle().start(0);
  const std::uint32_t device = site.add_device(false);
  publish(open(0, "t", Contract{.order = Order::total}), "before");
  site.lifecycle().leave(0);
  site.pass(seconds{2});
  // A leaf would bring the record like this, without the node register.
  std::vector<std::byte> record;
  append_stored(*site.peer(device).engine->core().directory().find("t"), record);
  site.crash(device);
  site.lifecycle().start(1);
  site.peer(1).engine->core().remember(site.lifecycle().machine(1).now(), std::span{&record, 1}, {});
  const auto topic = open(1, "t");
  site.pass(seconds{30});

  publish(topic, "after");
}

class GuardedOverlay : public TrueAnswers {
 protected:
  static CoreConfig with_authority() {
    CoreConfig config;
    config.access.authority = Authority{toy_crypto()}.id();
    return config;
  }
  GuardedOverlay() : TrueAnswers{with_authority(), 1} {}

  // The peer gets the rule at once, as a process does that reads its sockets before it looks at its grant.
  void let_subscribe(std::uint32_t peer, std::uint64_t until_us) {
    const auto rule = Authority{toy_crypto()}.grant(site.lifecycle().machine(peer).self(),
                                                    {{{{}, {"t"}, {}}}, until_us}, ++version_);
    for (const std::uint32_t holder : {0U, peer}) site.peer(holder).engine->core().add_rule(rule);
  }

 private:
  std::uint64_t version_ = 1;
};

TEST_F(GuardedOverlay, ALeafContinuesATotalOrderAfterItsGrantHasLapsedUnnoticed) {
  const auto topic = open(0, "t", ordered);
  const std::uint32_t leaf = site.add_device(true);
  const Heard& heard = subscribe(leaf, "t");
  site.pass(seconds{2});
  publish(topic, "before");
  site.pass(seconds{1});

  let_subscribe(leaf, site.peer(leaf).clock->wall_us() + 2'000'000);
  site.pass(seconds{1});
  site.lifecycle().pause(leaf);
  site.pass(seconds{4});
  publish(topic, "meanwhile");
  let_subscribe(leaf, UINT64_MAX);
  site.pass(seconds{1});
  site.lifecycle().resume(leaf);
  publish(topic, "after");
  site.pass(seconds{20});

  EXPECT_THAT(heard.events, ElementsAre("before", "meanwhile", "after"));
}

class SubscriberOfTheOnlyNode : public ReturningSubscriber {
 protected:
  SubscriberOfTheOnlyNode() : ReturningSubscriber{1} { site.lifecycle().seeds().fix(0, {}); }
};
INSTANTIATE_TEST_SUITE_P(ProgramAndLeaf, SubscriberOfTheOnlyNode, testing::Bool());

TEST_P(SubscriberOfTheOnlyNode, GetsNoGapForARestart) {
  site.crash(0);
  site.pass(minutes{2});
  site.lifecycle().start(0);
  site.pass(minutes{1});
  publish_and_leave();

  EXPECT_THAT(heard->events, ElementsAre("event"));
  EXPECT_THAT(heard->gaps, IsEmpty());
}

TEST_P(SubscriberOfTheOnlyNode, GetsNoGapForRestartsInQuickSuccession) {
  for (int restart = 0; restart < 3; ++restart) {
    site.lifecycle().leave(0);
    site.pass(seconds{3});
    site.lifecycle().start(0);
    site.pass(seconds{4});
    publish(open(0, "t"), "event");
    site.pass(seconds{3});
  }
  site.pass(minutes{1});

  EXPECT_THAT(heard->events, testing::SizeIs(3));
  EXPECT_THAT(heard->gaps, IsEmpty());
}

TEST_P(SubscriberOfTheOnlyNode, GetsAGapForARunThatItHasNotSeen) {
  site.crash(0);
  site.pass(seconds{1});
  site.cut_off({device});
  site.lifecycle().start(0);
  publish_and_leave();
  site.crash(0);
  site.lifecycle().start(0);
  reconnect();

  EXPECT_THAT(heard->gaps, ElementsAre("absence"));
}

// The outage begins before the subscriber's first sweep.
TEST_P(SubscriberOfTheOnlyNode, GetsAGapForARunThatItHasMissedJustAfterItsStart) {
  site.crash(device);
  site.lifecycle().start(device);
  const Heard& early = begin_subscription(device, "+");
  ASSERT_TRUE(site.await([&] { return early.is_ready; }));
  site.crash(0);
  site.pass(milliseconds{100});
  site.cut_off({device});
  site.lifecycle().start(0);
  site.pass(seconds{3});
  publish(open(0, "u"), "event");
  site.crash(0);
  site.lifecycle().start(0);
  reconnect();

  EXPECT_TRUE(early.last_gap_at.contains("+"));
}

TEST_F(TrueAnswers, NeitherHalfOfAnEvenSplitForgetsAPublisherThatTheOtherHasMissed) {
  const std::uint32_t fourth = site.lifecycle().add_peer();
  site.disks().add(fourth);
  site.lifecycle().start(fourth);
  site.pass(seconds{20});
  const Heard &first = subscribe(0, "a"), &second = subscribe(fourth, "b");
  const std::uint32_t to_first = site.add_device(false), to_second = site.add_device(false);
  site.cut_off({0, 1, to_second});
  site.pass(minutes{3});
  publish(open(to_first, "a"), "event");
  publish(open(to_second, "b"), "event");
  for (const std::uint32_t publisher : {to_first, to_second}) site.lifecycle().leave(publisher);
  site.pass(minutes{3});
  reconnect();

  EXPECT_THAT(first.gaps, ElementsAre("absence"));
  EXPECT_THAT(second.gaps, ElementsAre("absence"));
}

}  // namespace
}  // namespace boato::sim
