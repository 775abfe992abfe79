// SPDX-License-Identifier: Apache-2.0
// A history reader must not make a replica send the same events many times.
#include "overlay/past/answer_timer.hpp"
#include "overlay/wire/cause_namer.hpp"
#include "tests/past/reader_lab.hpp"

namespace boato {
namespace {

using lab::peer;
using std::chrono::seconds;

// Publishers take turns, and each event depends on the one before it.
class CausalHistory : public lab::Reading {
 protected:
  static constexpr std::uint8_t first_publisher = 10, publishers = 12;
  static constexpr std::uint64_t stream_events = 400, page_events = 50,
                                 all_events = publishers * stream_events;

  CausalHistory() {
    causal = &outlets;
    config.reorder_bytes = 2 * page_events * event(first_publisher, 2).bytes.size();
  }

  Batch event(std::uint8_t by, std::uint64_t seq) {
    wire::BatchBuilder builder{slabs.take(4096)};
    wire::EventView view;
    view.payload = bytes("x");
    view.time_us = seq * publishers + by;
    EXPECT_TRUE(builder.add(view));
    const bool is_first = by == first_publisher;
    const wire::Cause cause{tag_of_stream(static_cast<std::uint8_t>(is_first ? by + publishers - 1 : by - 1)),
                            Seq{is_first ? seq - 1 : seq}};
    if (cause.seq > Seq{}) builder = namer.name(builder, std::span{&cause, 1});
    const NetworkId network{};
    Batch made;
    made.bytes = builder.finish({self.crypto, &secret, &network, &topic, peer(by), Incarnation{1}, Seq{seq}});
    made.view = wire::view_of(made.bytes.bytes());
    return made;
  }

  void list_streams() {
    begin();
    std::vector<StreamSpan> all;
    all.reserve(publishers);
    for (std::uint8_t i = 0; i < publishers; ++i)
      all.push_back(span(static_cast<std::uint8_t>(first_publisher + i), 0, stream_events));
    tell(all);
  }

  // Answers stream by stream, as a replica does, until the reader is live. Returns the number of sent events.
  std::uint64_t serve(const std::function<bool(std::uint8_t, std::uint64_t)>& is_stored = {}) {
    std::uint64_t sent = 0;
    for (const Time end = now + seconds{30}; !reader->live() && now < end;) {
      const bool has_request = asked().has_value();
      said += out() + " ";
      if (!has_request) {
        wait();
        continue;
      }
      std::uint64_t in_page = 0;
      for (const StreamSpan& wanted : asked_spans)
        for (std::uint64_t seq = wanted.from.raw() + 1; seq <= wanted.upto.raw() && in_page < page_events;
             ++seq) {
          if (is_stored && !is_stored(wanted.publisher.raw[0], seq)) continue;
          give(event(wanted.publisher.raw[0], seq));
          ++in_page;
          said += out() + " ";
        }
      sent += in_page;
      end_of_answer(in_page == page_events ? wire::past_more : in_page == 0 ? wire::past_absent : 0);
    }
    said += out();
    return sent;
  }

  wire::CauseNamer namer{slabs};
  HoldBudget budget;
  const Contract contract{.order = Order::causal, .durability = Durability::disk};
  Outlets outlets{FifoConfig{}, tag, contract, streams, budget};
  std::string said;
};

TEST_F(CausalHistory, StreamsThatDependOnEachOtherAreReadAtMostTwice) {
  list_streams();

  EXPECT_LE(serve(), 2 * all_events);

  EXPECT_TRUE(reader->live());
  EXPECT_EQ(said.find("lost"), std::string::npos);
}

TEST_F(CausalHistory, LiveEventsDoNotDisplaceTheHistory) {
  list_streams();
  for (std::uint64_t seq = stream_events - 2 * page_events; seq <= stream_events; ++seq)
    live(event(first_publisher, seq));

  EXPECT_LE(serve(), 2 * all_events);

  EXPECT_TRUE(reader->live());
}

TEST_F(CausalHistory, BufferedLiveEventsAreNotRequested) {
  config.reorder_bytes = PastConfig{}.reorder_bytes;
  list_streams();
  constexpr std::uint64_t live_events = page_events / 2;
  for (std::uint64_t seq = stream_events - live_events + 1; seq <= stream_events; ++seq)
    live(event(first_publisher, seq));

  EXPECT_EQ(serve(), all_events - live_events);

  EXPECT_TRUE(reader->live());
}

TEST_F(CausalHistory, AShortRequestThatFindsNothingDoesNotGiveUpTheRestOfTheStream) {
  list_streams();

  serve([](std::uint8_t by, std::uint64_t seq) { return by != first_publisher || seq <= 100 || seq > 300; });

  EXPECT_NE(said.find("lost 10:101-300 "), std::string::npos);
  EXPECT_NE(said.find("10:400-400"), std::string::npos);
}

class SlowReplica : public lab::Reading {
 protected:
  // Returns the number of requests that the reader has sent in this time.
  unsigned pass(Duration time) {
    unsigned requests = 0;
    for (const Time end = now + time; now < end; turn()) {
      requests += asked() ? 1U : 0U;
      out();
      now = std::min(end, reader->next_deadline());
    }
    return requests;
  }
  void answer(std::uint64_t first) {
    give(9, first, 10);
    end_of_answer(wire::past_more);
  }
};

TEST_F(SlowReplica, GetsMoreTimeAfterALateAnswer) {
  begin();
  tell({span(9, 0, 100)});
  turn();
  EXPECT_EQ(pass(seconds{3}), 2U);
  answer(1);

  EXPECT_EQ(pass(seconds{5}), 1U);
}

// The fixture's judge declares every hole lost that it is asked about.
TEST_F(SlowReplica, DoesNotMakeAnOldReaderAskTheJudge) {
  begin();
  tell({span(9, 0, 1000)});
  turn();
  for (std::uint64_t first = 1; first < 1000; first += 10) {
    pass(std::chrono::milliseconds{1500});
    ASSERT_FALSE(reader->live());
    answer(first);
  }

  EXPECT_TRUE(reader->live());
}

TEST_F(SlowReplica, ItsAnswerToARepeatedRequestCausesNoFurtherOne) {
  begin();
  tell({span(9, 0, 100)});
  turn();
  EXPECT_EQ(pass(seconds{3}), 2U);
  answer(1);
  EXPECT_EQ(pass(seconds{1}), 1U);

  answer(1);
  EXPECT_EQ(pass(seconds{1}), 0U);

  answer(11);
  EXPECT_EQ(pass(seconds{1}), 1U);
}

TEST_F(SlowReplica, AScanGoesOnIfTheReplicaHasDroppedTheRepeatedRequest) {
  begin();
  tell({span(9, 0, 100)}, 1);
  turn();
  EXPECT_EQ(pass(seconds{3}), 2U);
  give(9, 1, 10);
  end_of_answer(wire::past_more, 11);
  EXPECT_EQ(pass(seconds{1}), 1U);
  live(9, 11, 10);

  give(9, 11, 10);
  end_of_answer(wire::past_more, 21);

  EXPECT_EQ(asked().value_or(wire::PastRead{}).place, 21U);
}

TEST(AnswerTimer, ADroppedRequestDoesNotMakeAReplicaSlow) {
  const LinkId first{1}, second{2};
  AnswerTimer timer{seconds{2}};
  timer.on_request(Time{seconds{1}}, first);
  timer.on_timeout(first);
  timer.on_request(Time{seconds{3}}, second);
  timer.on_answer(Time{seconds{4}}, second);

  timer.on_request(Time{seconds{20}}, first);
  timer.on_answer(Time{seconds{21}}, first);

  EXPECT_EQ(timer.timeout(first), seconds{2});
}

TEST(AnswerTimer, ALatePartLengthensTheTimeoutBeforeItsAnswerEnds) {
  using std::chrono::seconds;
  AnswerTimer timer{seconds{2}};
  const LinkId replica{1};
  timer.on_request(Time{}, replica);
  timer.on_part(Time{} + seconds{1}, replica);
  EXPECT_EQ(timer.timeout(replica), seconds{2});

  timer.on_timeout(replica);
  timer.on_part(Time{} + seconds{5}, replica);
  EXPECT_EQ(timer.timeout(replica), seconds{10});
}

TEST(AnswerTimer, AnAnswerThatWasMistakenForARepeatCountsTheNextTime) {
  const LinkId replica{1};
  AnswerTimer timer{seconds{2}};
  timer.on_request(Time{seconds{1}}, replica);
  timer.on_timeout(replica);
  timer.on_request(Time{seconds{3}}, replica);
  EXPECT_TRUE(timer.take_repeat(replica));

  timer.on_timeout(replica);
  timer.on_request(Time{seconds{5}}, replica);

  EXPECT_FALSE(timer.take_repeat(replica));
}

TEST_F(SlowReplica, GetsNoMoreTimeWhileItIsSilent) {
  begin();
  tell({span(9, 0, 100)});
  turn();

  EXPECT_EQ(pass(seconds{19}), 10U);
}

}  // namespace
}  // namespace boato
