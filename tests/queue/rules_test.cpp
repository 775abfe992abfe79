// SPDX-License-Identifier: Apache-2.0
// Rules of the state and its tables that simulated worlds do not reach, or reach only by chance.
#include "overlay/base/rng.hpp"
#include "overlay/queue/timers.hpp"
#include "tests/queue/log.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace boato::queue {
namespace {

using std::chrono::seconds;
using testing::ElementsAre;
using testing::IsEmpty;

TEST(QueueState, ADelayedMessageWaitsForItsKey) {
  TestLog log{{.keyed = true}};
  const std::uint64_t delayed = log.put("k", seconds{1}), other = log.put("k");
  EXPECT_THAT(log.want(5), ElementsAre(other));
  const LeaseId lease = log.changes.grants.at(0);

  log.add(Due{log.state.origin(), {{Timeout::Kind::delay, delayed, delayed}}});
  EXPECT_THAT(log.granted(), IsEmpty());
  log.settle(Action::ack, lease);

  EXPECT_THAT(log.granted(), ElementsAre(delayed));
}

TEST(QueueState, ALeaseForAStoppedConsumerIsNoTry) {
  TestLog log{{.tries_max = 1}};
  const std::uint64_t seen = log.put(), unseen = log.put();
  log.want(2);

  log.add(Gone{{}, log.changes.grants.at(1)});

  ASSERT_EQ(log.changes.dead.size(), 1U);
  EXPECT_EQ(log.changes.dead[0].number, seen);
  EXPECT_THAT(log.want(2), ElementsAre(unseen));
}

TEST(QueueState, AnExtensionByNoTimeDoesNotPutOffTheExpiry) {
  TestLog log;
  log.put();
  log.want(1);
  const LeaseId lease = log.changes.grants.at(0);

  log.settle(Action::extend, lease);
  log.add(Due{log.state.origin(), {{Timeout::Kind::lease, lease, 0}}});

  EXPECT_EQ(log.state.leases().find(lease), nullptr);
}

TEST(QueueState, ANewGenerationVoidsLeasesAndTimeouts) {
  TestLog log{{.tries_max = 1}};
  const std::uint64_t message = log.put(), delayed = log.put({}, seconds{1}), origin = log.state.origin();
  log.want(1);
  const LeaseId lease = log.changes.grants.at(0);
  log.generation = 2;

  log.settle(Action::ack, lease);
  EXPECT_EQ(log.changes.outcomes.size(), 1U);
  log.add(Due{origin, {{Timeout::Kind::delay, delayed, delayed}}});

  EXPECT_THAT(log.want(5), ElementsAre(message));
}

TEST(QueueState, PrioritiesOutlastADelayAndAReturn) {
  TestLog log{{.priority = "p", .priority_max = 5}};
  const std::uint64_t none = log.put(), low = log.put_with({"p", std::string_view{"1"}}),
                      high = log.put_with({"p", std::int64_t{5}});
  const std::uint64_t above = log.put_with({"p", std::int64_t{900}}, seconds{1});
  EXPECT_THAT(log.want(1), ElementsAre(high));

  log.settle(Action::nack, log.changes.grants.at(0));
  log.add(Due{log.state.origin(), {{Timeout::Kind::delay, above, above}}});

  EXPECT_THAT(log.want(5), ElementsAre(high, above, low, none));
}

TEST(QueueState, TheNextConsumerInLineWaitsUntilTheFirstHasLeftAndSettled) {
  TestLog log{{.single_consumer = true}};
  const StreamKey first{{}, Incarnation{2}}, second{{}, Incarnation{1}};
  const auto want = [&](const StreamKey& consumer, std::uint64_t credit, bool in_line) {
    log.stream = consumer;
    log.add(Settle{{}, Settle::Want{UINT32_MAX, credit, in_line}});
    return log.granted();
  };
  want(first, 0, true);
  const std::uint64_t one = log.put(), two = log.put();
  EXPECT_THAT(want(second, 5, true), IsEmpty());
  EXPECT_THAT(want(first, 1, true), ElementsAre(one));
  const LeaseId lease = log.changes.grants.at(0);

  EXPECT_THAT(want(first, 0, false), IsEmpty());
  log.settle(Action::nack, lease);

  EXPECT_THAT(log.granted(), ElementsAre(one, two));
}

TEST(QueueState, AFullQueueDropsItsFirstWaitingMessage) {
  for (const Settings& settings :
       {Settings{.depth_max = 2, .drop_oldest = true}, Settings{.bytes_max = 20, .drop_oldest = true}}) {
    TestLog log{settings};
    log.put();
    log.want(1);
    const std::uint64_t oldest = log.put(), second = log.put(), third = log.put();

    ASSERT_EQ(log.changes.dead.size(), 1U);
    EXPECT_EQ(log.changes.dead[0].number, oldest);
    EXPECT_THAT(log.want(5), ElementsAre(second, third));
  }
}

TEST(QueueOutboxes, AnEntryThatIsGivenUpKeepsItsNumber) {
  Outboxes outboxes;
  for (const std::uint64_t position : {7U, 3U, 9U}) outboxes.add("t", {{{}, {}, position, 0}});

  EXPECT_EQ(outboxes.give_up(1, 4), 1U);
  EXPECT_EQ(outboxes.oldest().value_or(Location{}).position, 7U);
  outboxes.remove_upto("t", 1);

  EXPECT_EQ(outboxes.all().at("t").first, 3U);
  EXPECT_EQ(outboxes.size(), 1U);
}

TEST(QueueMessageTable, RunsSplitAndMoveLikeSingleMessages) {
  Rng rng{1};
  MessageTable table;
  std::map<std::uint64_t, Location> model;
  for (std::uint64_t position = 1; position <= 600; ++position) {
    const Location at{{{}, Incarnation{position / 50}}, Seq{position}, position, 100 * position};
    const auto old = model.lower_bound(rng.below(position));
    if (old == model.end() || rng.chance(0.8)) {
      table.add({at, 100, 0, 0});
      model[position] = at;
    } else if (rng.chance(0.5)) {
      table.move(old->first, at, 100);
      old->second = at;
    } else {
      table.erase(old->first);
      model.erase(old);
    }
  }

  EXPECT_EQ(table.bytes(), 100 * model.size());
  EXPECT_LT(table.entries(), model.size());
  std::uint64_t before = 0;
  for (const auto& [number, at] : model) {
    const Location found = table.find(number).value_or(Stored{}).at;
    EXPECT_EQ(std::tie(found.stream, found.seq, found.position, found.offset),
              std::tie(at.stream, at.seq, at.position, at.offset));
    EXPECT_EQ(table.next(std::exchange(before, number) + 1), number);
    EXPECT_EQ(table.next_in_log(at.position), number);
  }
}

TEST(QueueOrigins, RangesJoinAndRestartedNumbersAreNew) {
  Origins origins;
  origins.add({1, 5, 5, 50}, 1);
  origins.add({1, 1, 2, 20}, 2);
  EXPECT_FALSE(origins.has({1, 3, 3, 30}));
  origins.add({1, 3, 4, 40}, 3);
  EXPECT_TRUE(origins.has({1, 3, 3, 30}));
  EXPECT_EQ(origins.entries(), 2U);

  EXPECT_FALSE(origins.has({1, 1, 1, 60}));
  origins.add({1, 1, 1, 60}, 4);

  EXPECT_FALSE(origins.has({1, 2, 2, 60}));
}

TEST(QueueOrigins, TheOldestOriginsAndRangesAreForgottenAtTheLimits) {
  Origins origins;
  for (std::uint64_t id = 1; id <= Origins::origins_max + 1; ++id) origins.add({id, 1, 1}, id);
  for (std::uint64_t i = 1; i <= Origins::ranges_max + 1; ++i)
    origins.add({UINT32_MAX, 2 * i, 2 * i}, UINT32_MAX);

  EXPECT_FALSE(origins.has({1, 1, 1}));
  EXPECT_TRUE(origins.has({Origins::origins_max, 1, 1}));
  EXPECT_FALSE(origins.has({UINT32_MAX, 2, 2}));
  EXPECT_TRUE(origins.has({UINT32_MAX, 4, 4}));
}

TEST(QueueTimers, ARestartGivesALeaseItsLongestExtensionAgain) {
  TestLog log{{.lease = seconds{10}}};
  log.put();
  log.want(1);
  const LeaseId lease = log.changes.grants.at(0);
  log.settle(Action::extend, lease, seconds{30});
  log.settle(Action::extend, lease, seconds{1});
  Timers timers{seconds{600}};

  timers.restart(Time{seconds{100}}, 0, log.state);

  EXPECT_THAT(timers.take_due(Time{seconds{129}}, log.state).timeouts, IsEmpty());
  log.add(timers.take_due(Time{seconds{130}}, log.state));
  EXPECT_EQ(log.state.leases().find(lease), nullptr);
}

TEST(QueueTimers, MessagesThatExpireTogetherKeepTheirOrder) {
  TestLog log;
  const Buffer event = event_with(bytes("payload"));
  std::vector<std::uint64_t> put(9);
  for (std::uint64_t& number : put) number = log.add(Put{{event}, {}, seconds{1}});
  Timers timers{seconds{600}};
  timers.restart({}, 0, log.state);

  std::vector<std::uint64_t> expired;
  for (const Timeout& timeout : timers.take_due(Time{seconds{1}}, log.state).timeouts)
    expired.push_back(timeout.subject);

  EXPECT_EQ(expired, put);
}

TEST(QueueTimers, ADelayGoesOnByTheWallClockAndNeverGrows) {
  TestLog log;
  log.put({}, seconds{10});
  Timers timers{seconds{600}};

  timers.restart({}, 5'000'000, log.state);
  EXPECT_EQ(timers.next_deadline(), Time{seconds{6}});
  timers.restart({}, 0, log.state);
  EXPECT_EQ(timers.next_deadline(), Time{seconds{10}});
}

}  // namespace
}  // namespace boato::queue
