// SPDX-License-Identifier: Apache-2.0
// A reader of a total order with a replica that the test plays: on the reader's own peer.
#include "overlay/past/numbered_reader.hpp"

#include "overlay/order/merged_runs.hpp"
#include "overlay/past/spans.hpp"
#include "overlay/past/tag_list.hpp"
#include "tests/replica/lab.hpp"

#include <array>
#include <optional>
#include <string>
#include <vector>

namespace boato {
namespace {

using lab::peer;

class NumberedReading : public ::testing::Test, protected lab::ReplicaLab {
 protected:
  void begin(std::uint64_t from = 1) {
    NumberedReader::Context context{config, self, links, set, tag, topic, Order::total};
    context.lost_upto = [](Time, StreamTag, SeqRange events) { return events.last; };
    context.is_unannounced = [](Time, std::uint64_t) { return true; };
    context.indexed_log = [this] { return indexed; };
    reader.emplace(context, ReaderId{5}, from).wake(now);
  }
  void turn() {
    reader->on_deadline(now, TopicSlot{0}, streams, cache, fx);
    reader->check_invariants();
  }
  // Events [first, first + count) of peer `of` have the numbers from `number` on.
  void number(std::uint64_t number, std::uint8_t of, std::uint64_t first, std::uint32_t count,
              std::uint8_t voter = 1, std::uint64_t generation = 1) {
    std::array<std::byte, 200> record;
    RunWriter writer{record};
    ASSERT_TRUE(writer.add({generation, number, number, tag_of_stream(of), Seq{first}, count}));
    wire::EventView event;
    event.payload = writer.written();
    wire::BatchBuilder builder{slabs.take(4096)};
    ASSERT_TRUE(builder.add(event));
    const NetworkId network{};
    const EventRef bytes =
        builder.finish({self.crypto, &secret, &network, &topic, peer(voter), Incarnation{1}, Seq{++told}});
    Delivery d{.topic = tag, .batch = bytes};
    d.count = 1;
    reader->channel().push_back(d);
  }
  void numbers_end(bool whole = true) {
    reader->take_numbers(now, whole, true, [&](const PeerId& voter) { return voted.has(voter); });
    turn();
    now += config.hole_wait;  // live payload comes by itself
    turn();
  }
  LinkInfo ourselves() const {
    LinkInfo link;
    link.peer = self.id;
    return link;
  }
  Bytes packed(const std::vector<StreamSpan>& spans) {
    SpanWriter writer{room};
    for (const StreamSpan& s : spans) EXPECT_TRUE(writer.add(s));
    return writer.written();
  }
  StreamSpan span(std::uint8_t of, std::uint64_t from, std::uint64_t upto) {
    return {peer(of), Incarnation{1}, Seq{from}, Seq{upto}};
  }
  void name(const std::vector<StreamSpan>& spans) {
    EXPECT_TRUE(reader->on(now, ourselves(), wire::PastTell{tag, 5, 1, false, packed(spans)}));
    turn();
  }
  void give(std::uint8_t of, std::uint64_t first, std::uint16_t count) {
    EXPECT_TRUE(
        reader->on(now, ourselves(), wire::PastGive{tag, 5, 0, 0, {}}, batch(of, first, count).bytes, fx));
  }
  void end_of_answer(const std::vector<StreamSpan>& gone = {}) {
    EXPECT_TRUE(
        reader->on(now, ourselves(), wire::PastGive{tag, 5, wire::past_last, 0, packed(gone)}, {}, fx));
    turn();
  }
  std::vector<StreamSpan> asked() {
    std::vector<StreamSpan> spans;
    for (const Send& send : fx.sends()) {
      wire::PastRead read;
      if (wire::decode(fx.envelope(send), read)) {
        EXPECT_TRUE(read_spans(read.spans, spans));
      }
    }
    return spans;
  }
  // What was handed out since the last call: "1=9:1 2-3=8:1 x4-4 live".
  std::string out() {
    struct Host {
      std::string& said;
      void add(const std::string& what) const { said += (said.empty() ? "" : " ") + what; }
      void on_deliver(const Delivery& d) const {
        const auto b = wire::parse_batch(d.batch.bytes());
        add(std::to_string(d.number) + "-" + std::to_string(d.number + d.count - 1) + "=" +
            std::to_string(b->publisher.raw[0]) + ":" + std::to_string(b->first.raw() + d.index));
        EXPECT_EQ(d.reader, ReaderId{5});
      }
      void on_gap(const GapNotice& g) const {
        EXPECT_TRUE(g.by_number);
        add((g.reason == GapReason::expired ? "x" : "lost ") + std::to_string(g.first.raw()) + "-" +
            std::to_string(g.last.raw()));
      }
      void on_notice(const TopicNotice& n) const {
        if (n.kind == TopicNotice::Kind::live) add("live");
      }
      void on_send(LinkId, Flow, Bytes, const EventRef&) const {}
      void on_taken(const TakenNotice&) const {}
      void on_dial(const DialWish&) const {}
      void on_close(LinkId, CloseReason) const {}
      void on_note(const Note&) const {}
      void on_drop(const Drop&) const {}
    };
    std::string said;
    fx.drain(Host{said});
    return said;
  }

  PastConfig config;
  IndexedLog indexed;
  TopicTag tag{7};
  wire::ReplicaSet set{std::array{peer(1)}};
  wire::ReplicaSet voted = set;  // now or before
  StreamSet streams{{}, topic, toy_crypto()};
  EventCache cache{{}};
  std::array<std::byte, 4096> room;
  std::uint64_t told = 0;
  std::optional<NumberedReader> reader;
};

TEST_F(NumberedReading, ASecondAnswerToARepeatedRequestCausesNoFurtherOne) {
  begin();
  number(1, 9, 1, 30);
  numbers_end();
  name({span(9, 0, 30)});
  now += std::chrono::seconds{3};
  turn();
  give(9, 1, 10);
  end_of_answer();
  EXPECT_EQ(out(), "1-10=9:1");

  give(9, 1, 10);
  end_of_answer();
  now += std::chrono::seconds{1};
  turn();

  EXPECT_TRUE(asked().empty());
}

TEST_F(NumberedReading, AnEmptyTopicIsLiveAtOnce) {
  begin();
  numbers_end();
  EXPECT_EQ(out(), "live");
}

TEST_F(NumberedReading, ALaterGenerationReplacesOnlyTheNumbersThatItAssignsAgain) {
  begin();
  number(1, 8, 1, 4);
  number(3, 9, 1, 1, 1, 2);
  numbers_end();
  name({span(8, 0, 2), span(9, 0, 1)});
  give(8, 1, 2);
  give(9, 1, 1);
  end_of_answer();
  EXPECT_EQ(out(), "1-2=8:1 3-3=9:1 live");
}

TEST_F(NumberedReading, HandsOutByNumberWhateverTheOrderOfArrival) {
  begin();
  number(4, 9, 2, 2);
  number(2, 8, 1, 2);
  number(1, 9, 1, 1);
  numbers_end();
  out();
  name({span(8, 0, 2), span(9, 0, 3)});
  const auto spans = asked();
  ASSERT_EQ(spans.size(), 2U);  // each stream once, as far as its numbers are known
  EXPECT_EQ(spans[0], span(9, 0, 3));
  EXPECT_EQ(spans[1], span(8, 0, 2));
  give(9, 1, 3);
  give(8, 1, 2);
  end_of_answer();
  EXPECT_EQ(out(), "1-1=9:1 2-3=8:1 4-5=9:2 live");
}

TEST_F(NumberedReading, WhatSecondHoldersRepeatComesOnce) {
  begin();
  number(1, 9, 1, 2);
  number(1, 9, 1, 3);
  numbers_end();
  name({span(9, 0, 3)});
  give(9, 1, 3);
  end_of_answer();
  number(2, 9, 2, 2);
  numbers_end();
  EXPECT_EQ(out(), "1-2=9:1 3-3=9:3 live");
}

TEST_F(NumberedReading, WaitsForANumberThatNobodyHasToldYet) {
  begin();
  number(2, 9, 2, 1);
  numbers_end();
  EXPECT_EQ(out(), "");
  number(1, 9, 1, 1);
  numbers_end();
  name({span(9, 0, 2)});
  give(9, 1, 2);
  end_of_answer();
  EXPECT_EQ(out(), "1-1=9:1 2-2=9:2 live");
}

TEST_F(NumberedReading, BeginsWhereThePastBegins) {
  begin();
  number(6, 9, 6, 4);
  numbers_end(false);  // some of the channel has expired
  name({span(9, 7, 9)});
  give(9, 8, 2);
  end_of_answer();
  EXPECT_EQ(out(), "8-9=9:8 live");
}

TEST_F(NumberedReading, BeginsAtANumberAndTellsWhatHasExpiredBehindIt) {
  begin(2);
  number(1, 9, 1, 4);
  numbers_end();
  name({span(9, 2, 4)});
  give(9, 3, 2);
  end_of_answer();
  EXPECT_EQ(out(), "x2-2 3-4=9:3 live");
}

TEST_F(NumberedReading, GivesUpWithinSecondsWhatNoReplicaStores) {
  begin();
  number(1, 9, 1, 2);
  numbers_end();
  name({span(9, 0, 2)});
  give(9, 2, 1);
  end_of_answer();
  end_of_answer();
  EXPECT_EQ(out(), "");

  now += config.unsure_after;
  turn();

  EXPECT_EQ(out(), "lost 1-1 2-2=9:2 live");
}

TEST_F(NumberedReading, OnlyVotersGiveNumbers) {
  begin();
  number(1, 9, 1, 1, 4);
  numbers_end();
  name({span(9, 0, 1)});
  EXPECT_TRUE(asked().empty());
}

TEST_F(NumberedReading, NumbersOutlastTheirVoter) {
  voted = wire::ReplicaSet{std::array{peer(1), peer(4), peer(5)}};
  begin();
  number(1, 9, 1, 1, 4);
  number(2, 9, 2, 1);
  numbers_end();
  name({span(9, 0, 2)});
  give(9, 1, 2);
  end_of_answer();
  EXPECT_EQ(out(), "1-1=9:1 2-2=9:2 live");
}

TEST_F(NumberedReading, ANewVotersNumbersMayComeBeforeTheWordThatItIsOne) {
  begin();
  number(1, 9, 1, 1, 4);
  numbers_end();
  EXPECT_EQ(out(), "live");
  voted = wire::ReplicaSet{std::array{peer(1), peer(4), peer(5)}};
  numbers_end();
  name({span(9, 0, 1)});
  give(9, 1, 1);
  end_of_answer();
  EXPECT_EQ(out(), "1-1=9:1");
}

TEST_F(NumberedReading, AsksForNothingWhileItsOwnerHasNoRoom) {
  begin();
  reader->set_room(now, false);
  number(1, 9, 1, 1);
  numbers_end();
  EXPECT_TRUE(fx.sends().empty());
  reader->set_room(now, true);
  turn();
  now += config.hole_wait;
  turn();
  EXPECT_FALSE(fx.sends().empty());
}

TEST_F(NumberedReading, BeingToldOfRoomAgainPutsNothingOff) {
  begin();
  number(1, 9, 1, 1);
  numbers_end();
  name({span(9, 0, 1)});
  give(9, 1, 1);
  end_of_answer();
  EXPECT_EQ(out(), "1-1=9:1 live");
  now += config.again_after;
  number(2, 9, 2, 1);
  for (int i = 0; i < 5; ++i) {
    reader->set_room(now, true);
    reader->take_numbers(now, true, true, [&](const PeerId& voter) { return voted.has(voter); });
    turn();
    now += config.hole_wait / 4;
  }
  EXPECT_FALSE(asked().empty()) << "the live copy has had its time";
}

class IndexedReading : public NumberedReading {
 protected:
  IndexedReading() {
    config.index_lag_least = 4;
    indexed = {TopicTag{8}, 1, 10};
  }
  template <class Message>
  std::optional<Message> sent() {
    for (const Send& send : fx.sends())
      if (Message message; wire::decode(fx.envelope(send), message)) return message;
    return std::nullopt;
  }
  // Event n of peer 9 has the number n.
  void page(std::uint64_t requested, std::uint64_t first, std::uint32_t count) {
    ASSERT_EQ(sent<wire::IndexRead>().value_or(wire::IndexRead{}).number, requested);
    EXPECT_EQ(out(), "");
    std::vector<NumberedRun> runs;
    if (count > 0) runs.push_back({1, first, first, tag_of_stream(9), Seq{first}, count});
    EXPECT_TRUE(
        reader->on(now, ourselves(), wire::IndexPage{indexed.channel, 5, requested}, merge_runs(runs, {})));
    turn();
  }
  // 0: the reader needs no new reader of the channel.
  std::uint64_t start_channel() {
    const auto start = reader->wanted_channel_start();
    if (start) reader->set_channel_reader(ReaderId{6});
    return start ? start->value : 0;
  }
};

TEST_F(IndexedReading, TheChannelSuppliesOnlyTheEnd) {
  begin();
  turn();
  EXPECT_EQ(start_channel(), 0U);
  page(1, 1, 8);
  EXPECT_EQ(start_channel(), 9U);
  EXPECT_EQ(unpack_tags(sent<wire::PastAsk>().value().after), std::vector{tag_of_stream(9)});
  name({span(9, 0, 10)});
  give(9, 1, 10);
  end_of_answer();
  EXPECT_EQ(out(), "1-8=9:1");
  number(8, 9, 8, 3);
  numbers_end(false);
  EXPECT_EQ(out(), "9-10=9:9 live");
}

TEST_F(IndexedReading, TheChannelBridgesAHoleInTheIndex) {
  begin();
  turn();
  page(1, 1, 0);
  EXPECT_EQ(start_channel(), 1U);
  number(1, 9, 1, 4);
  reader->take_numbers(now, true, false, [](const PeerId&) { return true; });
  turn();
  EXPECT_TRUE(reader->reads_channel());
  page(5, 5, 5);
  EXPECT_EQ(start_channel(), 10U);
}

TEST_F(IndexedReading, ASilentIndexOnlyDelaysTheChannel) {
  begin();
  turn();
  now += config.again_after;
  turn();
  EXPECT_EQ(start_channel(), 1U);
  EXPECT_EQ(out(), "");
}

TEST_F(IndexedReading, AnExpiredStartIsAGapAtOnce) {
  begin(2);
  turn();
  page(2, 6, 3);
  EXPECT_EQ(out(), "x2-5");
}

TEST_F(IndexedReading, ALaterGenerationIsReadFromItsFirstNumber) {
  begin();
  turn();
  page(1, 1, 8);
  EXPECT_EQ(start_channel(), 9U);
  number(4, 8, 2, 1, 1, 2);
  numbers_end();
  EXPECT_EQ(start_channel(), 1U);
  number(3, 8, 1, 2, 1, 2);
  numbers_end();
  name({span(8, 0, 2), span(9, 0, 2)});
  give(9, 1, 2);
  give(8, 1, 2);
  end_of_answer();
  EXPECT_EQ(out(), "1-2=9:1 3-4=8:1 live");
}

TEST(PayloadBuffer, RemembersOnlyRecentStreams) {
  PayloadBuffer buffer;
  for (std::uint64_t stream = 1; stream <= 3 * PayloadBuffer::recent_streams; ++stream) {
    buffer.pass(StreamTag{stream}, Seq{1});
    if (stream % 1000 == 1) buffer.set_key(StreamTag{1}, {});
  }
  EXPECT_LE(buffer.streams(), 2 * PayloadBuffer::recent_streams);
  EXPECT_EQ(buffer.passed(StreamTag{1}), Seq{1});
}

}  // namespace
}  // namespace boato
