// SPDX-License-Identifier: Apache-2.0
// A subscription gets no event that is older than it has asked for, and a history is complete.
#include "tests/sim/true_answers.hpp"

namespace boato::sim {
namespace {

enum class Subscriber : std::uint8_t { leaf, node, replica };
enum class Commands : std::uint8_t { in_memory, on_disk, ordered, partitioned };

// The subscriber, the topic, whether it uses a pattern, and how many hours its clock is off.
class OfflineBoot : public TrueAnswers,
                    public testing::WithParamInterface<std::tuple<Subscriber, Commands, bool, int>> {
 protected:
  OfflineBoot() {
    const auto [subscriber, commands, is_pattern, hours] = GetParam();
    const std::uint32_t device =
        subscriber == Subscriber::replica ? 2 : site.add_device(subscriber == Subscriber::leaf);
    if (commands == Commands::partitioned)
      EXPECT_TRUE(site.await(0, declare_partitions_call(site.peer(0), "site/commands", 2, on_disk, within)));
    topic = open(0, "site/commands",
                 commands == Commands::in_memory ? Contract{}
                 : commands == Commands::ordered ? ordered
                                                 : on_disk);
    const std::string name = is_pattern ? "site/#" : "site/commands";
    subscribe(1, name);
    subscribe(device, name);
    site.pass(seconds{10});
    publish(topic, "old", 5);
    site.pass(seconds{5});
    site.crash(device);
    publish(topic, "unseen", 2);
    site.lifecycle().skew_clock(device, std::chrono::hours{hours}, 0);
    restart_cut_off(device);
    heard = &subscribe(device, name);
    site.pass(seconds{15});
  }

  Result<Topic> topic{Errc::no_such};
  Heard* heard = nullptr;
};

TEST_P(OfflineBoot, BringsNoOldCommandAndNoGap) {
  reconnect();
  publish(topic, "new");
  site.pass(seconds{10});

  EXPECT_THAT(heard->events, ElementsAre("new"));
  // Only replicas can say that nothing was missed.
  if (std::get<Commands>(GetParam()) != Commands::in_memory) EXPECT_THAT(heard->gaps, IsEmpty());
}

TEST_P(OfflineBoot, BringsTheCommandsSinceTheCallOrOneGap) {
  publish(topic, "meanwhile");
  reconnect();
  publish(topic, "new");
  site.pass(seconds{10});

  if (heard->gaps.empty()) {
    EXPECT_THAT(heard->events, ElementsAre("meanwhile", "new"));
  } else {
    EXPECT_THAT(heard->events, ElementsAre("new"));
    EXPECT_THAT(heard->gaps, ElementsAre("late_start"));
  }
}

INSTANTIATE_TEST_SUITE_P(Kinds, OfflineBoot,
                         testing::Combine(testing::Values(Subscriber::leaf, Subscriber::node,
                                                          Subscriber::replica),
                                          testing::Values(Commands::in_memory, Commands::on_disk,
                                                          Commands::ordered, Commands::partitioned),
                                          testing::Bool(), testing::Values(0)));
INSTANTIATE_TEST_SUITE_P(Clocks, OfflineBoot,
                         testing::Combine(testing::Values(Subscriber::leaf),
                                          testing::Values(Commands::in_memory, Commands::on_disk),
                                          testing::Values(false), testing::Values(-24, 24)));

// Repair brings the old events after the new one, because the subscriber has started without a member.
TEST_F(TrueAnswers, ANewEventOpensNoOlderOnesInTheOrderNone) {
  const auto topic = open(0, "t", Contract{.order = Order::none});
  subscribe(1, "t");
  publish(topic, "old", 3);
  restart_cut_off(2);
  const Heard& heard = subscribe(2, "t");
  site.pass(seconds{15});
  site.cut_off({});
  for (int i = 0; i < 2000; ++i) {
    std::ignore = TopicAccess::publish(*topic, bytes("new"), {});
    site.pass(milliseconds{5});
  }
  site.pass(minutes{2});

  EXPECT_THAT(heard.events, testing::AllOf(testing::Not(IsEmpty()), testing::Each("new")));
}

// The subscriber, whether the topic has a total order, and whether the subscription is a new durable one.
class OfflineReader : public TrueAnswers,
                      public testing::WithParamInterface<std::tuple<Subscriber, bool, bool>> {
 protected:
  std::uint32_t device_for(Subscriber subscriber) {
    return subscriber == Subscriber::replica ? 2 : site.add_device(subscriber == Subscriber::leaf);
  }
};

TEST_P(OfflineReader, StartsNoEarlierThanItHasAsked) {
  const auto [subscriber, is_ordered, is_durable] = GetParam();
  const std::uint32_t device = device_for(subscriber);
  const auto topic = open(0, "t", is_ordered ? ordered : on_disk);
  subscribe(device, "t");
  publish(topic, "old", 3);
  site.pass(seconds{5});
  site.crash(device);
  publish(topic, "unseen", 3);
  publish(topic, "newest");
  restart_cut_off(device);
  const Heard& heard =
      subscribe(device, "t",
                is_durable ? SubscribeOptions{.durable = "d"} : SubscribeOptions{.from = Start::events(1)});
  site.pass(seconds{30});
  reconnect();
  publish(topic, "new");
  site.pass(seconds{10});

  EXPECT_EQ(heard.events,
            is_durable ? std::vector<std::string>{"new"} : (std::vector<std::string>{"newest", "new"}));
  EXPECT_THAT(heard.gaps, IsEmpty());
}

TEST_P(OfflineReader, GetsTheEventsSinceTheCallOrOneGap) {
  const auto [subscriber, is_ordered, is_durable] = GetParam();
  const std::uint32_t device = device_for(subscriber);
  const auto topic = open(0, "t", is_ordered ? ordered : on_disk);
  subscribe(device, "t");
  site.pass(seconds{5});
  restart_cut_off(device);
  const Heard& heard =
      subscribe(device, "t",
                is_durable ? SubscribeOptions{.durable = "d"} : SubscribeOptions{.from = Start::events(1)});
  site.pass(seconds{30});
  publish(topic, "meanwhile");
  reconnect();
  publish(topic, "new");
  site.pass(seconds{10});

  if (heard.gaps.empty()) {
    EXPECT_THAT(heard.events, ElementsAre("meanwhile", "new"));
  } else {
    EXPECT_THAT(heard.gaps, ElementsAre("late_start"));
    EXPECT_THAT(heard.events, ElementsAre("new"));
  }
}

TEST_P(OfflineReader, WaitsForTheContractOfAnUnknownName) {
  const auto [subscriber, is_ordered, is_durable] = GetParam();
  const std::uint32_t device = device_for(subscriber);
  restart_cut_off(device);
  site.pass(seconds{30});
  Contract contract = is_ordered ? ordered : on_disk;
  contract.replicas = 1;
  publish(open(0, "t", contract), "old");
  const Heard& heard = subscribe(device, "t", {.from = Start::beginning(), .durable = is_durable ? "d" : ""});
  site.pass(seconds{30});
  reconnect();

  EXPECT_THAT(heard.events, ElementsAre("old"));
  for (const Seen& seen : heard.items) {
    const auto* status = std::get_if<Status>(&seen.item);
    EXPECT_FALSE(status && status->kind == Status::Kind::topic_refused) << status->detail;
  }
}
INSTANTIATE_TEST_SUITE_P(Kinds, OfflineReader,
                         testing::Combine(testing::Values(Subscriber::leaf, Subscriber::node,
                                                          Subscriber::replica),
                                          testing::Bool(), testing::Bool()));

TEST_F(TrueAnswers, ASecondSubscriptionGetsNothingThatTheFirstStillCatchesUpOn) {
  const std::uint32_t device = site.add_device(false);
  const auto topic = open(0, "t", on_disk);
  const Heard& first = subscribe(device, "t");
  site.pass(seconds{5});
  site.cut_off({device});
  publish(topic, "old", 2);
  site.pass(seconds{30});
  const Heard& second = subscribe(device, "t");
  reconnect();
  publish(topic, "new");
  site.pass(seconds{5});

  EXPECT_THAT(first.events, ElementsAre("old", "old", "new"));
  EXPECT_THAT(second.events, ElementsAre("new"));
  EXPECT_THAT(second.gaps, IsEmpty());
}

TEST_F(TrueAnswers, ARestartedLeafGetsNothingOldFromItsOwnOutbox) {
  const std::uint32_t device = site.add_device(true);
  ASSERT_TRUE(open(0, "t", on_disk));
  const auto accept = [&](const std::string& text) {
    const auto topic = open(device, "t");
    ASSERT_TRUE(topic);
    ASSERT_TRUE(site.receipt(TopicAccess::publish(*topic, bytes(text), {.receipt = ReceiptLevel::accepted})));
  };
  accept("online");
  site.pass(seconds{5});
  site.cut_off({device});
  accept("before the restart");
  restart_cut_off(device);
  accept("before the call");
  const Heard& local = subscribe(device, "t");
  site.pass(seconds{5});
  accept("new");
  reconnect();

  EXPECT_THAT(local.events, ElementsAre("new"));
  EXPECT_THAT(local.gaps, IsEmpty());
}

// The parameter says how many seconds the publisher's clock is behind.
class SlowClock : public TrueAnswers, public testing::WithParamInterface<int> {};

TEST_P(SlowClock, CostsALeafAtMostTheFirstEventAndSaysSo) {
  const std::uint32_t meter = site.add_device(true), display = site.add_device(true);
  site.lifecycle().skew_clock(meter, -seconds{GetParam()}, 0);
  const auto topic = open(meter, "power", Contract{});
  const Heard &at_leaf = subscribe(display, "power"), &at_node = subscribe(1, "power");
  site.pass(seconds{5});
  for (int i = 0; i < 5; ++i) {
    publish(topic, "reading");
    site.pass(seconds{2});
  }
  site.pass(seconds{10});

  EXPECT_EQ(at_node.events.size(), 5U);
  // A leaf cannot ask the publisher, and an age below a day may be true.
  const std::size_t doubted = GetParam() < 86'400 ? 1 : 0;
  EXPECT_EQ(at_leaf.events.size(), 5U - doubted);
  EXPECT_EQ(at_leaf.gaps.size(), doubted);
}
INSTANTIATE_TEST_SUITE_P(Seconds, SlowClock, testing::Values(60, 3600, 172'800));

TEST_F(TrueAnswers, APublisherWithASlowClockIsAskedAgainOnceItHasBegun) {
  const std::uint32_t early = site.add_device(false), late = site.add_device(false);
  site.lifecycle().skew_clock(1, minutes{2}, 0);
  const Heard &beside = subscribe(late, "t"), &heard = subscribe(1, "t");
  publish(open(early, "t"), "first");
  site.pass(milliseconds{200});
  publish(open(late, "t"), "second");
  site.pass(seconds{10});

  EXPECT_THAT(heard.events, testing::UnorderedElementsAreArray(beside.events));
  EXPECT_EQ(heard.events.size(), 2U);
  EXPECT_THAT(heard.gaps, IsEmpty());
}

// The frozen member keeps the survey open.
TEST_F(TrueAnswers, APublisherWithASlowClockIsAskedAgainAfterItsRestart) {
  const std::uint32_t frozen = site.add_device(false);
  site.lifecycle().skew_clock(1, minutes{2}, 0);
  subscribe(frozen, "t");
  const Heard& heard = subscribe(1, "t");
  const auto topic = open(0, "t");
  site.pass(seconds{5});
  site.lifecycle().pause(frozen);
  const auto publish_unawaited = [&](const Result<Topic>& at, const std::string& text) {
    ASSERT_TRUE(TopicAccess::publish(*at, bytes(text), {}));
    site.pass(milliseconds{200});
  };
  publish_unawaited(topic, "first");
  site.crash(0);
  site.lifecycle().start(0);
  publish_unawaited(open(0, "t"), "second");
  site.lifecycle().resume(frozen);
  site.pass(seconds{10});

  EXPECT_THAT(heard.events, ElementsAre("first", "second"));
  EXPECT_THAT(heard.gaps, IsEmpty());
}

TEST_F(TrueAnswers, ATotalOrderThatReplacesATopicHasNoHoleAfterItsStart) {
  subscribe(0, "t");
  const auto first = open(1, "t"), second = open(site.add_device(false), "t");
  site.pass(seconds{2});
  publish(first, "old");
  publish(second, "old", 3);
  site.pass(seconds{2});
  std::vector<std::uint64_t> numbers;
  const auto note_number = [&](const Item& item) {
    if (const auto* event = std::get_if<Event>(&item); event && event->number() > 0)
      numbers.push_back(event->number());
  };
  const auto subscription = site.await(2, subscribe_name_call(site.peer(2), "t", {}, note_number));
  site.pass(seconds{2});
  publish(first, "new");
  ASSERT_TRUE(open(1, "t", Contract{.order = Order::total}));
  site.pass(seconds{10});
  publish(second, "last");
  site.pass(seconds{10});

  ASSERT_FALSE(numbers.empty());
  EXPECT_EQ(numbers.back() - numbers.front() + 1, numbers.size());
}

TEST_F(TrueAnswers, APatternGetsNoOldEventAfterItsProcessWasSuspended) {
  const auto topic = open(0, "site/commands", on_disk);
  publish(topic, "old", 3);
  site.pass(seconds{5});
  const std::uint32_t device = site.add_device(false);
  const Heard& heard = subscribe(device, "site/#");
  site.lifecycle().pause(device);
  site.pass(minutes{3});
  site.lifecycle().resume(device);
  site.pass(seconds{30});
  publish(topic, "new");
  site.pass(seconds{10});

  EXPECT_THAT(heard.events, ElementsAre("new"));
}

TEST_F(TrueAnswers, APatternGetsNoOldEventOfATopicWhoseReplicaReturnsLate) {
  Contract single = on_disk;
  single.replicas = 1;
  publish(open(0, "site/commands", single), "old", 3);
  site.pass(seconds{5});
  const std::uint32_t replica = site.replicas_of("site/commands").front();
  site.lifecycle().pause(replica);
  site.pass(seconds{30});
  const Heard& heard = subscribe(site.add_device(false), "site/#");
  site.pass(minutes{3});
  site.lifecycle().resume(replica);
  site.pass(seconds{30});
  publish(open(0, "site/commands"), "new");
  site.pass(seconds{10});

  EXPECT_THAT(heard.events, ElementsAre("new"));
}

TEST_F(TrueAnswers, APatternThatJoinsABusyTopicLateHasEveryEventOrAGap) {
  const std::uint32_t leaf = site.add_device(true);
  subscribe(1, "site/busy");
  const auto topic = open(0, "site/busy");
  restart_cut_off(leaf);
  const Heard& heard = subscribe(leaf, "site/#");
  site.pass(seconds{3});
  site.cut_off({});
  constexpr std::size_t count = 4000;
  for (std::size_t event = 0; event < count; ++event) {
    ASSERT_TRUE(TopicAccess::publish(*topic, bytes("event"), {}));
    site.pass(milliseconds{2});
  }
  site.pass(seconds{30});

  EXPECT_FALSE(heard.events.empty());
  EXPECT_TRUE(heard.events.size() == count || !heard.gaps.empty()) << heard.events.size();
}

TEST_F(TrueAnswers, ALateStartGivesTheOnlyEventOfANewPublisherOrAGap) {
  const std::uint32_t leaf = site.add_device(true);
  ASSERT_TRUE(open(0, "site/commands", on_disk));
  const std::uint32_t publisher = site.add_device(true);
  restart_cut_off(leaf);
  const Heard& heard = subscribe(leaf, "site/#");
  site.pass(seconds{15});
  publish(open(publisher, "site/commands"), "meanwhile");
  site.pass(seconds{5});
  reconnect();

  EXPECT_EQ(heard.events.size() + heard.gaps.size(), 1U);
}

TEST_F(TrueAnswers, AReplicaThatHasTakenOverSinceTheCallPassesNoOldEvent) {
  const std::uint32_t leaf = site.add_device(true);
  Contract single = on_disk;
  single.replicas = 1;
  publish(open(0, "site/commands", single), "old", 3);
  ASSERT_TRUE(open(leaf, "site/commands"));
  restart_cut_off(leaf);
  const Heard& heard = subscribe(leaf, "site/#");
  site.pass(seconds{5});
  const std::uint32_t former = site.replicas_of("site/commands").front();
  site.lifecycle().leave(former);
  site.pass(seconds{15});
  reconnect();
  publish(open((former + 1) % 3, "site/commands"), "new");
  site.pass(seconds{10});

  EXPECT_THAT(heard.events, ElementsAre("new"));
}

// The only voter crashes so many milliseconds after it has published. In some cases the subscriber has the
// event by then, but no answer about its age.
class LogLostAtTheStart : public TrueAnswers, public testing::WithParamInterface<int> {};

TEST_P(LogLostAtTheStart, GivesNoOldNumberAfterTheRestartIsReported) {
  ASSERT_TRUE(open(0, "t", Contract{.order = Order::total, .replicas = 1}));
  const std::uint32_t voter = site.replicas_of("t").front(), device = site.add_device(false);
  site.lifecycle().skew_clock(device, std::chrono::hours{1}, 0);
  const Heard& heard = subscribe(device, "t");
  site.pass(seconds{5});
  {
    const auto topic = open(voter, "t");
    ASSERT_TRUE(TopicAccess::publish(*topic, bytes("in the first log"), {}));
    site.pass(milliseconds{GetParam()});
  }
  site.crash(voter);
  site.lifecycle().pause(device);
  site.lifecycle().start(voter);
  publish(open(voter, "t"), "in the second log", 2);
  site.lifecycle().resume(device);
  site.pass(seconds{30});

  ASSERT_FALSE(heard.events.empty());
  EXPECT_EQ(heard.events.back(), "in the second log");
  EXPECT_TRUE(std::ranges::adjacent_find(heard.numbers, std::greater_equal{}) == heard.numbers.end())
      << testing::PrintToString(heard.numbers);
}
INSTANTIATE_TEST_SUITE_P(Delays, LogLostAtTheStart, testing::Range(10, 160, 15));

// The number of replicas, and the publisher.
class CrashAtTheReceipt : public TrueAnswers,
                          public testing::WithParamInterface<std::tuple<std::uint8_t, std::uint32_t>> {};

TEST_P(CrashAtTheReceipt, LeavesTheEventInTheHistory) {
  const auto [replicas, publisher] = GetParam();
  Contract contract = ordered;
  contract.replicas = replicas;
  const auto topic = open(publisher, "log", contract);
  publish(topic, "first");
  site.pass(seconds{5});
  {
    const auto sent = TopicAccess::publish(*topic, bytes("last"), {});
    for (int step = 0; step < 100'000 && TopicAccess::awaited_by(*sent); ++step)
      site.pass(std::chrono::microseconds{50});
    ASSERT_TRUE(TopicAccess::receipt(*sent));
  }
  for (std::uint32_t node = 0; node < 3; ++node) {
    site.disks().drop_unsynced(node);
    site.lifecycle().crash(node, true);
    site.disks().set_faults(node, false, true);
  }
  for (std::uint32_t node = 0; node < 3; ++node) site.lifecycle().start(node);

  const Heard& heard = subscribe(publisher, "log", {.from = Start::beginning()});
  site.pass(minutes{2});

  EXPECT_EQ(heard.history, 2U);
}

INSTANTIATE_TEST_SUITE_P(Replicas, CrashAtTheReceipt,
                         testing::Combine(testing::Values(1, 3), testing::Values(0, 1, 2)));

TEST_F(TrueAnswers, APublisherWithASlowClockVouchesForANewEventAfterOneOfUnknownAge) {
  site.lifecycle().skew_clock(1, -minutes{60}, 0);
  const auto topic = open(1, "t");
  publish(topic, "just before");
  site.pass(milliseconds{700});
  const Heard& heard = subscribe(0, "t");
  site.pass(seconds{50});
  publish(topic, "new");
  site.pass(seconds{10});

  EXPECT_THAT(heard.events, ElementsAre("new"));
  EXPECT_THAT(heard.gaps, IsEmpty());
}

TEST_F(TrueAnswers, ARestartedReplicaTurnsNoEventIntoAGapThatTheOthersCanDate) {
  ASSERT_TRUE(open(0, "t", on_disk));
  for (const std::uint32_t restarted : {0U, 1U, 2U}) {
    const std::uint32_t device = site.add_device(false), source = site.add_device(false);
    const Heard& heard = subscribe(device, "t");
    site.pass(seconds{5});
    site.cut_off({device});
    publish(open(source, "t"), "new");
    site.lifecycle().leave(source);
    site.crash(restarted);
    site.lifecycle().start(restarted);
    site.pass(seconds{20});
    reconnect();

    EXPECT_THAT(heard.events, ElementsAre("new")) << restarted;
    EXPECT_THAT(heard.gaps, IsEmpty()) << restarted;
  }
}

}  // namespace
}  // namespace boato::sim
