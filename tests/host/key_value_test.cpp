// SPDX-License-Identifier: Apache-2.0
#include <boato/key_value.hpp>

#include "node/engine/keys/key_votes.hpp"
#include "overlay/sequencer/order_log.hpp"
#include "tests/host/lab.hpp"

namespace boato {
namespace {

TEST(KeyConditions, OnlyTheOwnKeyBreaksThem) {
  Peer peer = started();
  Topic topic = opened(peer, "map", compacted({}));
  for (const char* key : {"a", "b", "c", "c"})
    ASSERT_TRUE(topic.publish(bytes("v"), {.key = key})->wait(patience));
  const auto write = [&](std::string_view key, std::uint64_t read_at) {
    return code(
        TopicAccess::publish_for_key(topic, bytes("w"), {.key = key, .expect = read_at})->wait(patience));
  };

  EXPECT_EQ(write("b", 1), Errc::expect_failed);
  EXPECT_EQ(write("a", 1), Errc{});
  EXPECT_EQ(write("a", 4), Errc::expect_failed);
  EXPECT_EQ(write("b", 2), Errc{});
  EXPECT_EQ(write("d", 100), Errc::expect_failed);
  EXPECT_EQ(code(topic.publish(bytes("w"), {.key = "d", .expect = 1})->wait(patience)), Errc::expect_failed);
  EXPECT_EQ(KeyValue::open(peer, "map")->get("b", patience)->number(), 6U);
}

TEST(KeyConditions, AResolvedNumberEndsWithItsEntry) {
  const StreamKey stream{{}, Incarnation{1}};
  const OrderEpoch epoch{1, 0, Incarnation{1}};
  OrderLog log{16, 16};
  log.set_resolver([](const StreamKey&, const wire::Condition& condition) { return condition.only_as; });
  log.append({.kind = EntryKind::start, .epoch = epoch});
  log.append({.epoch = epoch, .stream = stream, .first = Seq{1}, .count = 1, .only_as = 1});
  log.hold(stream, Seq{1}, Seq{1});

  log.cut(2);
  log.number_pending(epoch, 1, 1);

  EXPECT_EQ(log.tail(), 2U);
  EXPECT_EQ(log.number_at(3), 1U);
}

TEST(KeyAnswers, OneReplicaCannotChooseTheValue) {
  SlabPool slabs;
  KeyVotes votes;
  const auto vote = [&](std::uint8_t replica, std::uint64_t position, std::string_view value) {
    votes.add(PeerId{{replica}}, {{1, true, 1, position, 5}, slabs.copy(bytes(value))});
  };

  vote(1, 9, "false");
  vote(1, 9, "false");
  vote(2, 7, "true");
  EXPECT_EQ(votes.newest(2), nullptr);

  vote(3, 8, "true");
  ASSERT_NE(votes.newest(2), nullptr);
  EXPECT_EQ(votes.newest(2)->answer.position, 8U);
}

}  // namespace
}  // namespace boato
