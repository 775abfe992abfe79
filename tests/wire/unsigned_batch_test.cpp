// SPDX-License-Identifier: Apache-2.0
// Batches without a signature, and their slices.
#include "overlay/stream/divider.hpp"
#include "overlay/wire/batch_chain.hpp"
#include "overlay/wire/placeholder.hpp"
#include "overlay/wire/preview.hpp"
#include "tests/wire/batches.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace boato::wire {
namespace {

class UnsignedBatch : public testing::Test {
 protected:
  // The stamp has no crypto and no key, so a hash or a signature would crash.
  EventRef finish(BatchBuilder batch, std::uint64_t first, bool divisible = false) {
    return batch.finish_unsigned(
        {nullptr, nullptr, nullptr, nullptr, who.id, who.incarnation, Seq{first}, divisible});
  }
  // Event i has i bytes.
  BatchBuilder events(std::size_t count) {
    BatchBuilder batch{pool.take(65536)};
    for (std::size_t i = 0; i < count; ++i)
      EXPECT_TRUE(batch.add({.ext = {}, .attributes = {}, .payload = bytes(std::string(i, 'x'))}));
    return batch;
  }
  EventRef cut(const EventRef& batch, std::uint64_t first, std::uint64_t last) {
    Divider divider;
    divider.begin(Crypto{}, parse(batch));
    return divider.cut(pool, {Seq{first}, Seq{last}});
  }
  bool is_taken_by(Signing signing, const EventRef& batch) {
    return is_authentic(toy_crypto(), network, topic, signing, parse(batch));
  }

  SlabPool pool;
  TestPublisher who{1};
  const NetworkId network = test_network();
  const TopicId topic = test_topic();
};

TEST_F(UnsignedBatch, IsTakenOnlyByAnUnsignedTopic) {
  const EventRef batch = finish(events(3), 5);

  EXPECT_TRUE(is_unsigned(batch.bytes()));
  EXPECT_EQ(parse(batch).last(), Seq{7});
  EXPECT_TRUE(is_taken_by(Signing::none, batch));
  EXPECT_FALSE(is_taken_by(Signing::publisher, batch));
  EXPECT_FALSE(signature_holds(toy_crypto(), network, topic, parse(batch)));
  EXPECT_FALSE(is_placeholder(parse(batch)) || is_preview(parse(batch)));
}

TEST_F(UnsignedBatch, ASignedOneNeedsItsSignatureInAnUnsignedTopicToo) {
  TestPublisher forger{2};
  forger.id = who.id;

  EXPECT_TRUE(is_taken_by(Signing::none, make_batch(pool, who, 1, 2)));
  EXPECT_FALSE(is_taken_by(Signing::none, make_batch(pool, forger, 1, 2)));
}

TEST_F(UnsignedBatch, IsCutOnlyIfItsPublisherAllowsIt) {
  EXPECT_FALSE(parse(finish(events(3), 1)).divisible());
  EXPECT_FALSE(parse(finish(events(1), 1, true)).divisible());
  EXPECT_TRUE(parse(finish(events(3), 1, true)).divisible());
}

TEST_F(UnsignedBatch, ASliceHasItsEventsAndKnowsItsPlaceInTheWhole) {
  const EventRef whole = finish(events(batch_events_max), 1, true);
  for (const auto& [first, last] : {std::pair{1U, 1U}, {256U, 256U}, {2U, 255U}, {100U, 103U}}) {
    const EventRef slice = cut(whole, first, last);
    const BatchView view = parse(slice);
    EXPECT_TRUE(view.is_unsigned());
    EXPECT_EQ(view.before, first - 1);
    EXPECT_EQ(view.total(), batch_events_max);
    EventCursor cursor{view.events};
    std::size_t seq = first;
    for (EventView event; cursor.next(event); ++seq) EXPECT_EQ(event.payload.size(), seq - 1);
    EXPECT_EQ(seq, last + 1);
  }
  EXPECT_EQ(text(cut(cut(whole, 100, 103), 101, 102).bytes()), text(cut(whole, 101, 102).bytes()));
}

TEST_F(UnsignedBatch, HasOneEncoding) {
  constexpr std::size_t signature_at = batch_header_bytes - sizeof(Signature);
  const EventRef batch = finish(events(2), 300);
  for (std::size_t at = signature_at; at < batch_header_bytes; ++at) {
    std::vector<std::byte> changed{batch.bytes().begin(), batch.bytes().end()};
    changed[at] = std::byte{2};
    EXPECT_FALSE(parse_batch(changed)) << at;
  }
  const EventRef full = finish(events(batch_events_max), 300, true);
  std::vector<std::byte> too_long{full.bytes().begin(), full.bytes().end()};
  too_long[signature_at + 2] = std::byte{1};
  EXPECT_FALSE(parse_batch(too_long));
}

TEST_F(UnsignedBatch, ItsLinkProvesNoSignedBatch) {
  SlabRest room{pool};
  const EventRef before = make_batch(pool, who, 1, 1);
  const EventRef linked = finish(with_link(events(1), link_to(toy_crypto(), before.bytes()), room), 2);

  const auto heads = chain_heads(toy_crypto(), std::array{before.bytes(), linked.bytes()});

  ASSERT_EQ(heads.size(), 1U);
  EXPECT_EQ(heads.front().first, Seq{1});
}

TEST_F(UnsignedBatch, ItsPublisherCanSignItLater) {
  const EventRef batch = finish(events(3), 5);

  const EventRef copy = signed_copy(
      parse(batch), {who.crypto, &who.secret, &network, &topic, who.id, who.incarnation, Seq{5}}, pool);

  EXPECT_TRUE(is_taken_by(Signing::publisher, copy));
  EXPECT_EQ(text(parse(copy).events), text(parse(batch).events));
}

}  // namespace
}  // namespace boato::wire
