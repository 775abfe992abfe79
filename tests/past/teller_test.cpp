// SPDX-License-Identifier: Apache-2.0
// What a replica makes of an answer of its store.
#include "overlay/past/teller.hpp"

#include "overlay/past/page_key.hpp"
#include "overlay/past/spans.hpp"
#include "tests/replica/lab.hpp"

#include <string>

namespace boato {
namespace {

using lab::peer;

class Telling : public ::testing::Test, protected lab::ReplicaLab {
 protected:
  // A batch of one event each of the streams 8 and 9, in turns.
  static ReadAnswer stored(lab::ReplicaLab& lab, std::uint64_t upto) {
    ReadAnswer answer;
    for (std::uint64_t seq = 1; seq <= upto; ++seq)
      for (const auto of : {std::uint8_t{8}, std::uint8_t{9}})
        answer.batches.push_back(lab.batch(of, seq).bytes);
    return answer;
  }
  // Numbers before the batch that comes with them: "8~1-4 9~1-4 8:5 | ...", x for what has expired.
  std::string given(const ReadAnswer& answer, std::string where) {
    const ReadWish wish{LinkId{2}, tag, topic, ReaderId{5}, {}, 1, {}, std::move(where)};
    teller.on_read(wish, answer, kept, fx);
    std::string said;
    for (const Send& send : fx.sends()) {
      wire::PastGive give;
      EXPECT_TRUE(wire::decode(fx.envelope(send), give));
      std::vector<StreamSpan> spans;
      EXPECT_TRUE(read_spans(give.spans, spans));
      for (const StreamSpan& s : spans)
        said += std::to_string(s.publisher.raw[0]) + ((give.flags & wire::past_passed) != 0 ? "~" : "x") +
                std::to_string(s.from.raw() + 1) + "-" + std::to_string(s.upto.raw()) + " ";
      if (const auto batch = wire::parse_batch(send.body.bytes()))
        said += std::to_string(batch->publisher.raw[0]) + ":" + std::to_string(batch->first.raw()) + " ";
      said += (give.flags & wire::past_last) != 0 ? "end" : "| ";
    }
    return said;
  }

  PastConfig config;
  TopicTag tag{7};
  std::string name = "t";
  std::uint64_t configuration = 0, whole = 0;
  bool lost = false;
  KeptStreams kept;
  PastTeller teller{{config, self, tag, topic, name, configuration, whole, lost}};
};

TEST_F(Telling, SendsOnlyNumbersOfWhatThePredicateDoesNotTake) {
  EXPECT_EQ(given(stored(*this, 5), "$seq = 3"), "8~1-2 9~1-2 8:3 | 9:3 | 8~4-5 9~4-5 end");
}

TEST_F(Telling, ARequestForEventsIsReadWhileTheSearchForTheStartGoesOn) {
  link(2);
  const LinkInfo reader = *links.find(LinkId{2});
  teller.on(reader, wire::PastAsk{tag, 5, static_cast<std::uint8_t>(PastKind::time), 1, {}}, kept, fx);
  const auto put_off_after_request = [&] {
    EXPECT_TRUE(teller.on(reader, wire::PastRead{tag, 5, 1, {}, {}}, kept, fx));
    return std::ranges::count(fx.notes(), Counter::pulls_put_off, &Note::counter);
  };

  EXPECT_EQ(put_off_after_request(), 0);
  EXPECT_EQ(put_off_after_request(), 1);
}

TEST_F(Telling, ARequestWaitsUntilItsLinkHasRoomForAPage) {
  std::size_t reads = 0;
  PastTeller counting{{config, self, tag, topic, name, configuration, whole, lost, {}, [&](const ReadWish&) {
                         ++reads;
                         return ReadAnswer{};
                       }}};
  link(2);
  LinkInfo& reader = *links.edit(LinkId{2});
  const auto run = [&] {
    for (int turn = 0; turn < 4; ++turn) counting.on_deadline(now, links, kept, fx);
  };

  reader.repair_backlog = std::size_t{1} << 20;
  for (int repeat = 0; repeat < 3; ++repeat)
    EXPECT_TRUE(counting.on(reader, wire::PastRead{tag, 5, 1, {}, {}}, kept, fx));
  run();
  EXPECT_EQ(reads, 0U);
  reader.repair_backlog = 0;
  run();
  EXPECT_EQ(reads, 1U);
}

TEST_F(Telling, ARequestForLastValuesWaitsForRoomBesideOneForEvents) {
  std::vector<PastKind> reads;
  PastTeller counting{
      {config, self, tag, topic, name, configuration, whole, lost, {}, [&](const ReadWish& wish) {
         reads.push_back(wish.start.kind);
         return ReadAnswer{};
       }}};
  link(2);
  LinkInfo& reader = *links.edit(LinkId{2});

  reader.repair_backlog = std::size_t{1} << 20;
  for (int repeat = 0; repeat < 3; ++repeat) {
    counting.on(reader, wire::PastAsk{tag, 5, static_cast<std::uint8_t>(PastKind::last), 0, {}}, kept, fx);
    EXPECT_TRUE(counting.on(reader, wire::PastRead{tag, 5, 1, {}, {}}, kept, fx));
  }
  EXPECT_TRUE(reads.empty());
  reader.repair_backlog = 0;
  for (int turn = 0; turn < 2; ++turn) counting.on_deadline(now, links, kept, fx);

  ASSERT_EQ(reads.size(), 2U);
  EXPECT_EQ(std::ranges::count(reads, PastKind::last), 1);
}

TEST_F(Telling, APageAndTheBacklogBeforeItFitASmallRepairQueue) {
  constexpr std::size_t queue_bytes = std::size_t{64} << 10;
  config.fit_pages_to(queue_bytes);
  std::vector<std::size_t> pages;
  PastTeller measuring{
      {config, self, tag, topic, name, configuration, whole, lost, {}, [&](const ReadWish& wish) {
         pages.push_back(wish.page_bytes);
         return ReadAnswer{};
       }}};
  link(2);
  LinkInfo& reader = *links.edit(LinkId{2});

  reader.repair_backlog = queue_bytes / 2;
  EXPECT_TRUE(measuring.on(reader, wire::PastRead{tag, 5, 1, {}, {}}, kept, fx));
  EXPECT_TRUE(pages.empty());
  reader.repair_backlog = 0;
  for (int turn = 0; turn < 2; ++turn) measuring.on_deadline(now, links, kept, fx);
  ASSERT_EQ(pages.size(), 1U);
  EXPECT_LE(pages.front(), queue_bytes / 2);
}

TEST_F(Telling, OnlyAValidBinaryKeyContinuesTheLastValues) {
  // A request is postponed while the store reads for an earlier one.
  const auto put_off_after = [&](std::string_view key) {
    teller.on(LinkInfo{}, wire::PastAsk{tag, 5, last_after_binary_key, 0, key}, kept, fx);
    return std::ranges::count(fx.notes(), Counter::pulls_put_off, &Note::counter);
  };

  for (const char* key : {"f", "fg", "ff8", "ff80"}) EXPECT_EQ(put_off_after(key), 0) << key;
  EXPECT_EQ(put_off_after("ff81"), 1);
}

TEST_F(Telling, AHoleIsAbsentOnlyIfNobodyIsExpectedToFillIt) {
  PastTeller judging{{config, self, tag, topic, name, configuration, whole, lost,
                      [](const StreamKey& stream) { return stream.publisher == peer(8); }}};
  link(2);
  const LinkInfo reader = *links.find(LinkId{2});
  const auto is_absent = [&](std::uint8_t publisher) {
    std::array<std::byte, 256> room;
    SpanWriter hole{room};
    EXPECT_TRUE(hole.add({peer(publisher), Incarnation{1}, Seq{}, Seq{2}}));
    EXPECT_TRUE(judging.on(reader, wire::PastRead{tag, 5, 0, hole.written(), {}}, kept, fx));
    wire::PastGive give;
    EXPECT_TRUE(wire::decode(fx.envelope(fx.sends().back()), give));
    return (give.flags & wire::past_absent) != 0;
  };

  EXPECT_FALSE(is_absent(8));
  EXPECT_TRUE(is_absent(9));
}

TEST_F(Telling, WhatHasExpiredIsToldApartFromWhatIsNotWanted) {
  ReadAnswer answer;
  answer.batches = {batch(8, 1).bytes, batch(8, 2).bytes, batch(8, 5).bytes};
  answer.expired.push_back({2, {peer(8), Incarnation{1}, Seq{2}, Seq{4}}});
  EXPECT_EQ(given(answer, "$seq > 9"), "8~1-2 | 8x3-4 | 8~5-5 end");
}

TEST_F(Telling, SendsAllToWhoseWordsAreNoPredicate) {
  EXPECT_EQ(given(stored(*this, 1), "price !!"), "8:1 | 9:1 | end");
}

}  // namespace
}  // namespace boato
