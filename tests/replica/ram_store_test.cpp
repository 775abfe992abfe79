// SPDX-License-Identifier: Apache-2.0
#include "overlay/replica/ram_store.hpp"

#include "tests/replica/lab.hpp"

#include <gmock/gmock.h>

namespace boato {
namespace {

using lab::peer;
using lab::ReplicaLab;
using testing::ElementsAre;
using testing::IsEmpty;

struct StoreLab : ReplicaLab {
  explicit StoreLab(RamStoreConfig config = {}, Retention retain = {}) : store{config} {
    keep({KeepTopic{LogSlot{1}, topic, retain}});
  }
  RamStore store;
  std::uint64_t asked = 0;

  std::vector<RefusedOp> keep(std::vector<PersistOp> ops) {
    return store.keep({PersistNumber{++asked}, now, std::move(ops)}).refused;
  }
  std::vector<RefusedOp> append(std::uint64_t first, std::uint16_t count = 1) {
    const Batch made = batch(2, first, count);
    return keep(
        {AppendBatch{LogSlot{1}, topic, peer(2), Incarnation{1}, Seq{first}, count, 0, {}, {}, made.bytes}});
  }
  std::vector<std::uint64_t> read(std::uint64_t first, std::uint64_t last) {
    std::vector<EventRef> found;
    store.read(topic, {peer(2), Incarnation{1}}, {Seq{first}, Seq{last}}, found);
    std::vector<std::uint64_t> firsts;
    for (const EventRef& bytes : found) firsts.push_back(wire::parse_batch(bytes.bytes())->first.raw());
    return firsts;
  }
};

TEST(RamStore, GivesBackWhatItKeptInTheOrderOfNumbers) {
  StoreLab lab;

  lab.append(4, 3);
  lab.append(1, 3);
  lab.append(9);

  EXPECT_THAT(lab.read(2, 5), ElementsAre(1, 4));
  EXPECT_THAT(lab.read(7, 8), IsEmpty());
  EXPECT_THAT(lab.read(1, 100), ElementsAre(1, 4, 9));
}

TEST(RamStore, KeepsWhatWasThereFirst) {
  StoreLab lab;
  lab.append(1, 3);

  EXPECT_THAT(lab.append(1, 3), IsEmpty());
  const auto refused = lab.append(2, 1);

  ASSERT_EQ(refused.size(), 1U);
  EXPECT_EQ(refused[0].why, Refusal::conflict);
}

TEST(RamStore, LetsGoWhatTheTopicDoesNotRetainAndSaysSo) {
  StoreLab lab{{}, Retention{std::chrono::seconds{10}, 0, 0}};
  lab.append(1, 2);
  lab.now += std::chrono::seconds{11};

  const Persisted answer = lab.store.keep({PersistNumber{9}, lab.now});

  EXPECT_THAT(lab.read(1, 9), IsEmpty());
  ASSERT_EQ(answer.floors.size(), 1U);
  EXPECT_EQ(answer.floors[0].floor, Seq{2});
}

TEST(RamStore, ItsFloorPassesBatchesThatWereEvictedOutOfOrder) {
  StoreLab lab{{}, Retention{std::chrono::seconds{10}, 0, 0}};
  lab.append(7, 2);
  lab.append(5, 2);
  lab.append(1, 2);
  lab.append(3, 2);
  lab.now += std::chrono::seconds{11};

  const Persisted answer = lab.store.keep({PersistNumber{9}, lab.now});

  ASSERT_EQ(answer.floors.size(), 2U);
  EXPECT_EQ(answer.floors[0].floor, Seq{2});
  EXPECT_EQ(answer.floors[1].floor, Seq{8});
}

TEST(RamStore, IsBounded) {
  StoreLab lab{RamStoreConfig{1000, 1000}};

  for (std::uint64_t i = 1; i <= 50; ++i) lab.append(i);

  EXPECT_LE(lab.store.bytes(), 1000U);
  EXPECT_EQ(lab.read(1, 50).back(), 50U);
}

TEST(RamStore, EvictsFromTheLargestTopic) {
  StoreLab lab{RamStoreConfig{2000, 2000}};
  const TopicId quiet = lab.topic;
  lab.append(1);
  lab.topic.raw[0] ^= 1;
  lab.keep({KeepTopic{LogSlot{2}, lab.topic, {}}});

  for (std::uint64_t i = 1; i <= 50; ++i) lab.append(i);

  EXPECT_THAT(lab.read(1, 1), IsEmpty());
  lab.topic = quiet;
  EXPECT_THAT(lab.read(1, 1), ElementsAre(1));
}

TEST(RamStore, WarnsAndThenRefusesInsteadOfEvictingAPinnedTopic) {
  StoreLab lab{RamStoreConfig{2000, 100'000}, Retention{.pinned = true}};
  std::uint64_t seq = 0;
  while (!lab.store.lacks_room()) ASSERT_THAT(lab.append(++seq), IsEmpty());
  const std::uint64_t warned = seq;
  while (seq < 100 && lab.append(seq + 1).empty()) ++seq;

  EXPECT_GE(seq, 2 * warned - 1);
  EXPECT_THAT(lab.append(seq + 1), ElementsAre(RefusedOp{0, Refusal::disk_full}));
  EXPECT_EQ(lab.read(1, seq).size(), seq);
  lab.keep({RaiseFloor{LogSlot{1}, lab.topic, peer(2), Incarnation{1}, Seq{seq - 1}}});
  EXPECT_FALSE(lab.store.lacks_room());
  EXPECT_THAT(lab.read(1, seq), ElementsAre(seq));
}

TEST(RamStore, ForgetsATopicThatIsRemoved) {
  StoreLab lab;
  lab.append(1);

  lab.store.forget(lab.topic);

  EXPECT_EQ(lab.store.bytes(), 0U);
  EXPECT_THAT(lab.read(1, 1), IsEmpty());
}

}  // namespace
}  // namespace boato
