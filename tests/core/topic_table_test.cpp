// SPDX-License-Identifier: Apache-2.0
// TopicTable schedules every topic to which it has given mutable access.
#include "overlay/core/base/topic_table.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/link/toy_crypto.hpp"

#include <gtest/gtest.h>

namespace boato {
namespace {

class TopicSchedule : public testing::Test {
 protected:
  static Time second(int n) { return Time{} + std::chrono::seconds{n}; }

  TopicState& open(std::uint64_t tag, TopicState* ordered = nullptr) {
    TopicRecord record;
    record.tag = TopicTag{tag};
    return topics.insert(Time{}, record, ordered);
  }

  void reschedule() {
    topics.reschedule(Time{});
    topics.check_invariants();
  }

  Self self = [] {
    Self identity;
    identity.crypto = &toy_crypto();
    return identity;
  }();
  SlabPool slabs;
  RecordPool records{toy_crypto(), NetworkId{}};
  PeerContext peer{CoreConfig{}, self, slabs, records, Rng{1}};
  TopicTable topics{peer};
};

TEST_F(TopicSchedule, AnEditSetsTheTimer) {
  open(1);
  open(2);
  reschedule();
  EXPECT_EQ(topics.next_deadline(), never);

  topics.edit(TopicTag{2})->interest.announce_at(second(5));
  reschedule();
  EXPECT_EQ(topics.next_deadline(), second(5));
  EXPECT_EQ(topics.pop_due(second(4)), nullptr);
  EXPECT_EQ(topics.pop_due(second(5)), topics.find(TopicTag{2}));
}

TEST_F(TopicSchedule, PeriodicWorkSeesOnlyTheEditedTopics) {
  open(1);
  TopicState& ordered = open(2);
  ordered.ordering.emplace(open(3, &ordered));
  reschedule();
  std::uint64_t seen = 0;
  EXPECT_EQ(topics.count(), 2U);
  EXPECT_EQ(topics.edited_since(seen).size(), 2U);
  EXPECT_TRUE(topics.edited_since(seen).empty());

  EXPECT_NE(topics.edit(TopicTag{3}), nullptr);
  reschedule();
  EXPECT_EQ(topics.edited_since(seen), std::vector<const TopicState*>{&ordered});
}

TEST_F(TopicSchedule, ATimerThatFiresEarlyIsSetAgain) {
  open(1).interest.announce_at(second(5));
  reschedule();
  topics.edit(TopicTag{1})->interest.announce_at(second(9));
  reschedule();

  EXPECT_NE(topics.pop_due(second(5)), nullptr);
  EXPECT_EQ(topics.pop_due(second(5)), nullptr);
  EXPECT_EQ(topics.next_deadline(), second(9));
}

TEST_F(TopicSchedule, AnEditCoversATopicAndItsOrderChannel) {
  TopicState& topic = open(1);
  topic.ordering.emplace(open(2, &topic));
  reschedule();

  topics.edit(TopicTag{1})->channel().retirement.plan_search(second(7));
  reschedule();
  EXPECT_EQ(topics.next_deadline(), second(7));

  topics.edit(TopicTag{2})->application_topic().retirement.plan_search(second(3));
  reschedule();
  EXPECT_EQ(topics.next_deadline(), second(3));
}

TEST_F(TopicSchedule, AMarkedTopicCanBeErasedAndItsSlotReused) {
  TopicState& first = open(1);
  first.interest.announce_at(second(1));
  topics.erase(first);
  open(2).interest.announce_at(second(2));
  topics.erase(open(3));
  reschedule();
  EXPECT_EQ(topics.next_deadline(), second(2));
}

}  // namespace
}  // namespace boato
