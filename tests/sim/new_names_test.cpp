// SPDX-License-Identifier: Apache-2.0
// The implicit names under a pattern share their roster entries and their mesh.
#include "overlay/link/toy_crypto.hpp"
#include "overlay/roster/roster.hpp"
#include "tests/sim/true_answers.hpp"
#include "tools/sim/cluster/authority.hpp"

namespace boato::sim {
namespace {

// Peer 0 publishes, and the others subscribe to a pattern.
class NewNames : public TrueAnswers {
 protected:
  explicit NewNames(std::uint32_t subscribers = 5, const CoreConfig& core = {})
      : TrueAnswers{core, subscribers + 1} {
    for (std::uint32_t peer = 1; peer <= subscribers; ++peer) heard.push_back(&subscribe(peer, "dev/#"));
    site.pass(seconds{5});
    send_under_new_name();
    site.pass(seconds{30});
  }

  void send_under_new_name(std::uint32_t publisher = 0) {
    last_name = "dev/" + std::to_string(sent.size());
    publish(open(publisher, last_name), last_name);
    sent.push_back(last_name);
  }
  Traffic traffic_of_names(int count) {
    const Traffic before = site.traffic();
    for (int i = 0; i < count; ++i) {
      send_under_new_name();
      site.pass(milliseconds{100});
    }
    site.pass(seconds{10});
    return site.traffic() - before;
  }
  const Roster& members(std::uint32_t peer) {
    return *site.core(peer).roster(site.core(peer).directory().find(last_name)->tag);
  }
  void expect_all_heard() {
    for (const Heard* each : heard) {
      EXPECT_THAT(each->events, testing::UnorderedElementsAreArray(sent));
      EXPECT_THAT(each->gaps, IsEmpty());
    }
  }
  static std::uint64_t frames(const Traffic& traffic, wire::Kind kind) {
    return traffic.frames[static_cast<std::size_t>(kind)];
  }

  std::vector<Heard*> heard;
  std::vector<std::string> sent;
  std::string last_name;
};

class ManySubscribers : public NewNames, public testing::WithParamInterface<std::uint32_t> {
 protected:
  ManySubscribers() : NewNames{GetParam()} {}
};

TEST_P(ManySubscribers, ANewNameCostsEachOfThemTheSameFewBytes) {
  constexpr int names = 20;

  const Traffic traffic = traffic_of_names(names);

  expect_all_heard();
  EXPECT_EQ(frames(traffic, wire::Kind::roster_spread), 0U);
  EXPECT_LT(traffic.total_bytes() / names / GetParam(), 5500U);
}
INSTANTIATE_TEST_SUITE_P(Sizes, ManySubscribers, testing::Values(6, 12, 24));

TEST_F(NewNames, ReachTheSubscribersFromAPublisherThatTheyHaveNotMet) {
  const std::uint32_t device = site.add_device(false);
  const Traffic before = site.traffic();

  send_under_new_name(device);
  site.pass(seconds{5});

  expect_all_heard();
  EXPECT_EQ(members(device).receivers().size(), heard.size());
  EXPECT_EQ(frames(site.traffic() - before, wire::Kind::roster_spread), 0U);
}

TEST_F(NewNames, ReachTheSubscribersFromALeaf) {
  const std::uint32_t leaf = site.add_device(true);

  for (int i = 0; i < 5; ++i) send_under_new_name(leaf);
  site.pass(seconds{5});

  expect_all_heard();
}

TEST_F(NewNames, DoNotKeepACrashedSubscriberAlive) {
  const PeerId crashed = site.core(5).self().id;
  site.crash(5);
  heard.pop_back();

  traffic_of_names(200);
  send_under_new_name();
  site.pass(milliseconds{200});

  for (std::uint32_t peer = 0; peer < 5; ++peer) EXPECT_EQ(members(peer).find(crashed), nullptr);
  site.pass(minutes{1});
  expect_all_heard();
}

TEST_F(NewNames, ReachASubscriberThatTheirRostersHaveRemoved) {
  site.cut_off({5});
  send_under_new_name();
  site.pass(seconds{40});
  ASSERT_EQ(members(1).find(site.core(5).self().id), nullptr);

  reconnect();

  EXPECT_NE(members(0).find(site.core(5).self().id), nullptr);
  EXPECT_EQ(heard.back()->events, sent);
}

TEST_F(NewNames, GiveAGapIfASubscriberCreatesOneAndCrashesAtOnce) {
  traffic_of_names(1);
  const Traffic before = site.traffic();
  std::optional<Result<Topic>> topic;
  start_call<Topic>(site.peer(5), open_name_call(site.peer(5), "dev/lost", {}, within),
                    [&](Result<Topic> opened) { topic = std::move(opened); });
  while (!topic) site.pass(milliseconds{1});
  ASSERT_TRUE(TopicAccess::publish(**topic, bytes("lost"), {}));
  while (frames(site.traffic() - before, wire::Kind::roster_join) == 0) site.pass(milliseconds{1});

  site.crash(5);
  heard.pop_back();
  site.pass(minutes{2});

  for (const Heard* each : heard) EXPECT_TRUE(each->last_gap_at.contains("dev/lost"));
}

TEST_F(NewNames, NameASubscriberThatPublishesInTheirRecords) {
  traffic_of_names(1);

  for (std::uint32_t peer = 1; peer <= heard.size(); ++peer) publish(open(peer, last_name), "reply");
  site.pass(seconds{2});

  EXPECT_EQ(site.core(0).directory().find(last_name)->contacts.size(), heard.size() + 1);
}

TEST_F(NewNames, LeadARestartedPublisherToTheSubscribers) {
  traffic_of_names(1);
  site.crash(0);
  site.lifecycle().start(0);

  const auto topic = open(0, last_name);

  ASSERT_TRUE(topic);
  EXPECT_EQ(members(0).receivers().size(), heard.size());
}

TEST_F(NewNames, ShowAllSubscribersToAPublisherOfAnEarlierRelease) {
  const std::uint32_t older = site.lifecycle().add_peer();
  site.lifecycle().machine(older).drop_flags(wire::flag_takes_patterns);
  site.lifecycle().start(older);
  traffic_of_names(1);
  ASSERT_EQ(members(0).census().by_pattern, std::ssize(heard));

  const auto topic = open(older, last_name);

  ASSERT_TRUE(topic);
  EXPECT_EQ(members(older).receivers().size(), heard.size());
  EXPECT_EQ(members(older).census().by_pattern, 0);

  send_under_new_name(older);
  site.pass(seconds{5});

  expect_all_heard();
  EXPECT_EQ(members(older).census().by_pattern, 0);
}

TEST_F(NewNames, LetAPublisherOfAnEarlierReleaseWaitForASlowSubscriber) {
  const std::uint32_t older = site.lifecycle().add_peer();
  site.lifecycle().machine(older).drop_flags(wire::flag_takes_patterns);
  site.lifecycle().start(older);
  traffic_of_names(1);
  const TopicRecord& record = *site.core(0).directory().find(last_name);
  std::uint32_t slow = 1;
  while (std::ranges::count(record.contacts, site.core(slow).self().id, &TopicContact::peer) > 0) ++slow;
  site.lifecycle().pause(slow);

  std::optional<std::size_t> receivers;
  std::optional<Topic> topic;
  start_call<Topic>(site.peer(older), open_name_call(site.peer(older), last_name, {}, within),
                    [&](Result<Topic> opened) {
                      if (opened) topic = std::move(*opened);
                      receivers = members(older).receivers().size();
                    });
  site.pass(milliseconds{2500});
  site.lifecycle().resume(slow);
  site.pass(seconds{1});

  EXPECT_EQ(receivers, heard.size());
}

TEST_F(NewNames, EndWithoutGoodbyesOfTheSubscribers) {
  traffic_of_names(1);
  site.pass(minutes{5});  // The publisher keeps the topic open for longer than one wait lasts.
  ASSERT_TRUE(
      site.await([&] { return !site.core(0).roster(site.core(0).directory().find(last_name)->tag); }));
  site.pass(seconds{10});
  const Traffic before = site.traffic();

  ASSERT_TRUE(site.await([&] { return !site.core(1).directory().find(last_name); }));
  site.pass(seconds{10});

  EXPECT_EQ(frames(site.traffic() - before, wire::Kind::roster_spread), 0U);
}

// The publisher has another key and no memory, so only the subscribers know the earlier names.
TEST_F(NewNames, ReachTheSubscribersFromAPublisherOnANewDisk) {
  traffic_of_names(2);
  site.crash(0);
  site.lifecycle().wipe_disk(0);
  site.lifecycle().replace_key(0);
  site.lifecycle().start(0);

  publish(open(0, last_name), "again");
  sent.emplace_back("again");
  traffic_of_names(2);

  for (const Heard* each : heard) EXPECT_THAT(each->events, testing::UnorderedElementsAreArray(sent));
}

class GuardedNames : public NewNames {
 protected:
  static CoreConfig with_authority() {
    CoreConfig config;
    config.access.authority = Authority{toy_crypto()}.id();
    return config;
  }
  GuardedNames() : NewNames{5, with_authority()} {}
};

TEST_F(GuardedNames, APatternEntryGivesNoRightBeyondTheGrant) {
  const Rights only_one_name{{{{}, {"dev/2"}, {}}}, UINT64_MAX};
  site.core(0).add_rule(Authority{toy_crypto()}.grant(site.core(1).self(), only_one_name, 2));
  site.pass(seconds{10});

  traffic_of_names(3);

  EXPECT_GT(members(0).census().by_pattern, 0);
  EXPECT_THAT(heard.front()->events, ElementsAre("dev/0"));
  EXPECT_EQ(members(0).receivers().size(), heard.size() - 1);
  heard.erase(heard.begin());
  expect_all_heard();
}

}  // namespace
}  // namespace boato::sim
