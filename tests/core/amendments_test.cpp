// SPDX-License-Identifier: Apache-2.0
// Updates, recoveries and handovers on whole cores in virtual time.
#include "tests/multicast/lab.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>

namespace boato::lab {
namespace {

class OrderedTopic : public ::testing::Test {
 protected:
  static constexpr std::size_t peers = 5;

  void SetUp() override {
    lab.pass(std::chrono::seconds{5});
    tag = lab.open(0, Use::publish, Contract{.order = Order::total});
    lab.pass(std::chrono::seconds{1});
    for (std::size_t i = 0; i < peers; ++i)
      (record(0).replicas.has(lab.at(i).self.id) ? voters : others).push_back(i);
    ASSERT_EQ(voters.size(), 3U);
    lab.open(others[0], Use::subscribe);
    lab.open(others[1], Use::publish);
    ASSERT_TRUE(lab.gather(tag));
    publish("before");
  }

  const TopicRecord& record(std::size_t peer) { return *lab.at(peer).core->directory().find(tag); }
  void publish(std::string_view payload) {
    lab.publish(others[1], tag, payload);
    lab.pass(std::chrono::seconds{10});
  }
  std::size_t delivered(std::string_view payload) { return times(lab.at(others[0]), payload); }
  std::size_t renumberings() {
    return static_cast<std::size_t>(
        std::ranges::count(lab.at(others[0]).notices, TopicNotice::Kind::renumbered, &TopicNotice::kind));
  }
  void set_replicas(std::uint8_t count) {
    Contract contract = record(others[0]).contract;
    contract.replicas = count;
    ASSERT_TRUE(lab.at(others[0]).core->update_topic(lab.now(), "t", contract));
    lab.settle(others[0]);
    lab.pass(std::chrono::seconds{10});
    EXPECT_EQ(record(others[0]).replicas.size(), count);
  }
  void lose_voters(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) lab.kill(voters[i]);
    lab.pass(std::chrono::minutes{12});
  }

  Lab lab{peers};
  TopicTag tag;
  std::vector<std::size_t> voters, others;
};

TEST_F(OrderedTopic, SilentVotersAreNotTakenForLost) {
  lose_voters(2);
  publish("after");

  EXPECT_EQ(record(voters[2]).configuration(), 1U);
  EXPECT_EQ(delivered("after"), 0U);
}

TEST_F(OrderedTopic, ALostMajorityStartsANewGeneration) {
  lab.dials_refused = true;
  lose_voters(2);
  publish("after");

  EXPECT_EQ(delivered("before"), 1U);
  EXPECT_EQ(delivered("after"), 1U);
  EXPECT_EQ(renumberings(), 1U);
  EXPECT_EQ(record(others[0]).replicas.size(), 3U);
}

TEST_F(OrderedTopic, AMemberTakesOverWhenAllVotersAreLost) {
  lab.dials_refused = true;
  lose_voters(3);
  publish("after");

  EXPECT_EQ(delivered("before"), 1U);
  EXPECT_EQ(delivered("after"), 1U);
  EXPECT_EQ(renumberings(), 1U);
}

TEST_F(OrderedTopic, ConcurrentRecoveriesConverge) {
  lab.kill(voters[0]);
  for (const std::size_t i : {voters[1], voters[2]}) {
    ASSERT_TRUE(lab.at(i).core->recover_topic(lab.now(), "t", lab.at(i).self.id));
    lab.settle(i);
  }
  lab.pass(std::chrono::seconds{30});
  publish("after");

  EXPECT_EQ(record(voters[1]).version, record(voters[2]).version);
  EXPECT_EQ(record(voters[1]).replicas.size(), 3U);
  EXPECT_EQ(delivered("after"), 1U);
}

TEST_F(OrderedTopic, ConcurrentUpdatesConvergeAndTheDeclarationStaysValid) {
  const Contract declared = record(0).contract;
  for (const std::size_t i : others) {
    Contract contract = declared;
    contract.retain_count = 100 + i;
    ASSERT_TRUE(lab.at(i).core->update_topic(lab.now(), "t", contract));
    lab.settle(i);
  }
  lab.pass(std::chrono::seconds{1});

  for (std::size_t i = 0; i < peers; ++i) EXPECT_EQ(record(i).contract, record(0).contract);
  EXPECT_GE(lab.at(voters[0]).core->topic(tag)->contract.retain_count, 100U);
  EXPECT_EQ(lab.open(voters[0], Use::publish, declared), tag);
}

TEST_F(OrderedTopic, AVoterHandsOverWithoutANewGeneration) {
  const std::size_t leaving = voters[1];
  std::vector<HandoverStep> steps;
  for (int i = 0; i < 100 && (steps.empty() || steps[0].state != HandoverStep::State::done); ++i) {
    steps = lab.at(leaving).core->hand_over(lab.now());
    lab.settle(leaving);
    lab.pass(std::chrono::milliseconds{50});
  }
  ASSERT_EQ(steps.at(0).state, HandoverStep::State::done);
  lab.kill(leaving);
  lab.kill(voters[0]);
  publish("after");

  EXPECT_EQ(delivered("after"), 1U);
  EXPECT_EQ(renumberings(), 0U);
}

TEST_F(OrderedTopic, AJoinerGetsTheNumbersOfAVoterThatItsInformantDoesNotKnowYet) {
  set_replicas(1);
  const std::size_t leaving =
      *std::ranges::find_if(voters, [&](std::size_t i) { return record(0).replicas.has(lab.at(i).self.id); });
  const std::size_t informant = lab.add(wire::flag_guest), joiner = lab.add(wire::flag_guest);
  lab.pass(std::chrono::seconds{5});
  lab.open(informant, Use::subscribe);
  ASSERT_TRUE(lab.gather(tag));
  lab.drop = [&](const Lab::Packet& packet, wire::Kind kind) {
    const bool has_record = kind >= wire::Kind::topic_push && kind <= wire::Kind::name_answer;
    return (has_record && packet.to == informant) ||
           (kind == wire::Kind::start_ask && packet.from == joiner && packet.to != informant);
  };
  for (int i = 0; i < 40; ++i) {
    static_cast<void>(lab.at(leaving).core->hand_over(lab.now()));
    lab.settle(leaving);
    lab.pass(std::chrono::milliseconds{50});
  }
  publish("unseen");
  ASSERT_TRUE(record(informant).replicas.has(lab.at(leaving).self.id));
  ASSERT_FALSE(record(joiner).replicas.has(lab.at(leaving).self.id));
  lab.open(joiner, Use::subscribe);
  ASSERT_TRUE(lab.gather(tag));

  lab.drop = {};
  publish("after");

  EXPECT_EQ(times(lab.at(joiner), "after"), 1U);
}

// The log's generation comes from a voter whose clock is far ahead. That voter has been removed since.
class SlowerClock : public OrderedTopic {
 protected:
  void SetUp() override {
    OrderedTopic::SetUp();
    set_replicas(1);
    last = *std::ranges::find_if(voters,
                                 [&](std::size_t i) { return record(0).replicas.has(lab.at(i).self.id); });
    set_replicas(3);
    for (const std::size_t i : voters)
      if (i != last) restart(i, std::chrono::hours{1});
    lab.pass(std::chrono::seconds{10});
    for (int i = 0; i < 5; ++i) publish("ahead");
    set_replicas(1);
    ASSERT_EQ(delivered("ahead"), 5U);
    ASSERT_TRUE(record(0).replicas.has(lab.at(last).self.id));
  }

  void restart(std::size_t peer, Duration clock_ahead) {
    lab.kill(peer);
    lab.restart(peer, others[0], clock_ahead);
  }
  void restart_last_voter() {
    restart(last, {});
    lab.pass(std::chrono::seconds{10});
  }

  std::size_t last = 0;
};

TEST_F(SlowerClock, ANewLogPassesTheGenerationOfTheLostOne) {
  restart_last_voter();
  publish("after");

  EXPECT_EQ(delivered("after"), 1U);
  EXPECT_EQ(delivered("ahead"), 5U);
}

TEST_F(SlowerClock, MembersReportAGenerationThatTheVoterNeverSees) {
  const Time reports_pass = lab.now() + std::chrono::seconds{15};
  lab.drop = [&](const Lab::Packet& packet, wire::Kind kind) {
    return packet.to == last &&
           (kind == wire::Kind::repair || (kind == wire::Kind::known_generation && lab.now() < reports_pass));
  };
  restart_last_voter();
  lab.open(others[0], Use::publish);
  lab.publish(others[0], tag, "after");
  lab.pass(std::chrono::seconds{20});
  EXPECT_EQ(delivered("after"), 1U);

  const std::uint64_t reports = lab.sent[wire::Kind::known_generation];
  lab.pass(std::chrono::seconds{10});
  EXPECT_EQ(lab.sent[wire::Kind::known_generation], reports);
}

TEST_F(SlowerClock, FormerVotersWithTheLostLogBecomeVotersAgain) {
  restart_last_voter();
  set_replicas(3);
  lab.kill(last);
  publish("after");

  EXPECT_EQ(delivered("after"), 1U);
}

TEST(Generations, OnlyALaterRecoveryIsOfALaterLineage) {
  const Incarnation clock{1'798'334'005'934'631};
  const std::uint64_t first = wire::recovery_number(1, PeerId{}), second = wire::recovery_number(2, PeerId{});

  EXPECT_FALSE(wire::is_of_later_lineage(wire::least_generation(1, clock), 5));
  EXPECT_TRUE(wire::is_of_later_lineage(wire::least_generation(first, clock), 5));
  EXPECT_FALSE(wire::is_of_later_lineage(wire::least_generation(first, clock), first + 3));
  EXPECT_TRUE(wire::is_of_later_lineage(wire::least_generation(second, clock), first + 3));
}

TEST(LostVoters, VotersThatNeverJoinedAreRecognisedByTheirFirstAddresses) {
  Lab lab{3};
  lab.pass(std::chrono::seconds{5});
  lab.dials_refused = true;
  lab.drop = [](const Lab::Packet&, wire::Kind) { return true; };
  const TopicTag tag = lab.open(0, Use::subscribe, Contract{.order = Order::total});
  lab.open(0, Use::publish);
  lab.kill(1);
  lab.kill(2);
  lab.pass(std::chrono::minutes{12});

  const TopicRecord& record = *lab.at(0).core->directory().find(tag);
  EXPECT_EQ(record.addresses_of(lab.at(1).self.id), lab.at(1).self.addresses);
  EXPECT_EQ(record.replicas.size(), 1U);
}

}  // namespace
}  // namespace boato::lab
