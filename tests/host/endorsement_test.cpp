// SPDX-License-Identifier: Apache-2.0
// One replica cannot forge an event in a compacted topic's checkpoint.
#include <boato/admin.hpp>
#include <boato/key_value.hpp>

#include "node/engine/delivery/compacted_part.hpp"
#include "node/engine/delivery/endorsements.hpp"
#include "node/host/api/history_scan.hpp"
#include "overlay/membership/checkpoint_seal.hpp"
#include "overlay/membership/directory.hpp"
#include "tests/host/lab.hpp"

#include <thread>

namespace boato {

namespace {

class EndorsedCheckpoints : public testing::Test {
 protected:
  using Lines = std::vector<std::string>;

  static bool eventually(const std::function<bool()>& condition) {
    const auto deadline = std::chrono::steady_clock::now() + patience;
    while (!condition() && std::chrono::steady_clock::now() < deadline)
      std::this_thread::sleep_for(std::chrono::milliseconds{20});
    return condition();
  }

  static bool knows_seal(Peer& peer) {
    const PeerImpl& impl = PeerAccess::impl(peer);
    return *impl.common->inbox.call([&] {
      const TopicRecord* record = impl.host->core().directory().find("map");
      return record != nullptr && is_sealed(*record);
    });
  }

  static Lines history(Peer& peer) {
    Lines lines;
    EXPECT_TRUE(scan_history(peer, "map", {.stall_max = patience}, [&](const Item& item) {
      const auto* event = std::get_if<Event>(&item);
      lines.emplace_back(event ? event->text() : "gap");
      return Result<void>{};
    }));
    return lines;
  }

  static void publish_hidden(Peer& peer, Bytes payload, const PublishOptions& options) {
    ASSERT_TRUE(
        TopicAccess::publish_to(opened(peer, "map"), payload, options, target_nobody(), publish_waits())
            ->wait(patience));
  }

  // Creates the topic with one event, and returns a part in which that event has another value.
  std::vector<std::byte> create_and_forge() {
    EXPECT_TRUE(opened(a, "map", compacted({})).publish(bytes("pay 1"), {.key = "k"})->wait(patience));
    EXPECT_TRUE(knows_seal(a));
    const Event event = *KeyValue::open(a, "map")->get("k", patience);
    std::vector<std::byte> part = CompactedPart{0, 1, {{1, event.id(), bytes_of(event)}}}.encode();
    part.back() = std::byte{'9'};
    return part;
  }

  Peer a = started(), b = joined(a), c = joined(a);
};

TEST_F(EndorsedCheckpoints, AForgedPartNeitherReplacesAValueNorHidesItsLoss) {
  const std::vector<std::byte> part = create_and_forge();
  const Digest digest = endorsed_digest(part);
  Peer stranger = joined(a);
  publish_hidden(b, view(digest), {.content_type = endorsement_type});
  publish_hidden(stranger, view(digest), {.content_type = endorsement_type});
  publish_hidden(b, part, {.content_type = compacted_part_type});
  publish_hidden(stranger, part, {.content_type = compacted_part_type});
  EXPECT_EQ(KeyValue::open(c, "map")->get("k", patience)->text(), "pay 1");

  publish_hidden(b, part, {.content_type = compacted_part_type, .keep_from = 2});
  ASSERT_TRUE(eventually([&] { return history(c) != Lines{"pay 1"}; }));
  EXPECT_EQ(history(c), Lines{"gap"});
  EXPECT_EQ(code(KeyValue::open(c, "map")->get("k", patience)), Errc::no_quorum);
}

TEST_F(EndorsedCheckpoints, APartOfTwoReplicasCounts) {
  const std::vector<std::byte> part = create_and_forge();
  const Digest digest = endorsed_digest(part);
  publish_hidden(a, view(digest), {.content_type = "application/vnd.boato.endorsement.1"});
  publish_hidden(b, part, {.content_type = compacted_part_type, .keep_from = 2});
  EXPECT_TRUE(eventually([&] { return history(c) == Lines{"pay 9"}; }));
}

TEST_F(EndorsedCheckpoints, TheCheckpointOfASingleReplicaIsReplacedBeforeTheSeal) {
  Topic topic = opened(a, "map", compacted({.replicas = 1}));
  for (int i = 1; i <= 16; ++i)
    ASSERT_TRUE(topic.publish(bytes(std::to_string(i)), {.key = "k"})->wait(patience));
  ASSERT_TRUE(eventually([&] { return history(c) == Lines{"16"}; }));
  EXPECT_FALSE(knows_seal(c));

  ASSERT_TRUE(update_topic(a, "map", {.replicas = 3}));
  ASSERT_TRUE(eventually([&] { return knows_seal(c); }));
  EXPECT_EQ(history(c), Lines{"16"});
  EXPECT_EQ(KeyValue::open(c, "map")->get("k", patience)->text(), "16");
}

TEST(EndorsementFormat, Version1IsBlake2bOfThePart) {
  const Digest digest = endorsed_digest(bytes("part"));
  EXPECT_EQ(get_be<std::uint64_t>(view(digest).data()), 0x54f2cd3996551e77U);
}

}  // namespace

}  // namespace boato
