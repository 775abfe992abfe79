// SPDX-License-Identifier: Apache-2.0
// The past of a causal topic: 9's events, and those of 8, who had been handed some of them.
#include "overlay/wire/cause_namer.hpp"
#include "tests/past/reader_lab.hpp"

namespace boato {
namespace {

using lab::peer;

class ReadsCauses : public lab::Reading {
 protected:
  ReadsCauses() { causal = &outlets; }
  // One event of 8, which comes after what 9 had published up to `cause`.
  Batch answer(std::uint64_t seq, std::uint8_t of, std::uint64_t cause, std::uint8_t by = 8) {
    wire::BatchBuilder builder{slabs.take(4096)};
    wire::EventView event;
    event.payload = bytes("x");
    EXPECT_TRUE(builder.add(event));
    const wire::Cause after{tag_of_stream(of), Seq{cause}};
    builder = namer.name(builder, std::span{&after, 1});
    const NetworkId network{};
    Batch made;
    made.bytes = builder.finish({self.crypto, &secret, &network, &topic, peer(by), Incarnation{1}, Seq{seq}});
    made.view = *wire::parse_batch(made.bytes.bytes());
    return made;
  }

  wire::CauseNamer namer{slabs};
  HoldBudget budget;
  const Contract contract{.order = Order::causal, .durability = Durability::disk};
  Outlets outlets{FifoConfig{}, tag, contract, streams, budget};
};

// Planted fault 416 breaks it.
TEST_F(ReadsCauses, NothingGoesOutBeforeWhatItComesAfter) {
  begin();
  tell({span(8, 0, 2), span(9, 0, 3)}, 1);
  turn();
  give(9, 1, 1);
  give(answer(1, 9, 2));  // this replica had it first
  give(answer(2, 9, 1));
  EXPECT_EQ(out(), "9:1-1");
  give(9, 2, 2);

  EXPECT_EQ(out(), "9:2-3 8:1-1 8:2-2 live");
}

TEST_F(ReadsCauses, AlsoOfWhatIsNew) {
  begin();
  tell({span(9, 0, 0)});
  EXPECT_EQ(out(), "live");
  live(9, 1);
  live(answer(1, 9, 2));
  EXPECT_EQ(out(), "9:1-1");
  live(9, 2);
  EXPECT_EQ(out(), "9:2-2 8:1-1");
}

TEST_F(ReadsCauses, WhatIsPublishedComesAfterWhatWasRead) {
  begin();
  tell({span(9, 0, 3)}, 1);
  turn();
  give(9, 1, 3);

  const auto causes = outlets.causes(now, tag_of_stream(1));

  ASSERT_EQ(causes.size(), 1U);
  EXPECT_EQ(causes[0], (wire::Cause{tag_of_stream(9), Seq{3}}));
}

// What there is no room for is read again.
TEST_F(ReadsCauses, HoldsNoMoreThanThereIsRoomFor) {
  config.reorder_bytes = 0;
  begin();
  tell({span(8, 0, 1), span(9, 0, 1)}, 1);
  turn();
  give(answer(1, 9, 1));
  give(9, 1, 1);
  end_of_answer(0, 10);
  while (!asked()) wait();
  EXPECT_EQ(asked_spans, (std::vector{span(8, 0, 1)}));
  give(answer(1, 9, 1));
  EXPECT_EQ(out(), "9:1-1 8:1-1 live");
}

// The stream has expired as a whole, or its name is made up.
TEST_F(ReadsCauses, AStreamThatNobodyKeepsIsNotWaitedForLong) {
  begin();
  tell({span(8, 0, 1)}, 1);
  turn();
  give(answer(1, 7, 5));
  end_of_answer();
  EXPECT_EQ(out(), "");
  now += config.unsure_after;
  turn();
  EXPECT_EQ(out(), "8:1-1 live");
}

TEST_F(ReadsCauses, ALostCauseDoesNotExcuseALaterOne) {
  begin();
  tell({span(8, 0, 0)});
  live(answer(1, 7, 1));
  now += config.unsure_after;
  turn();
  EXPECT_EQ(out(), "8:1-1 live");

  replicas_deny = false;
  live(answer(2, 7, 2));
  now += std::chrono::hours{1};
  turn();
  EXPECT_EQ(out(), "");
}

TEST_F(ReadsCauses, TheReplicasAreAskedAboutACauseInAnUnknownStream) {
  begin();
  tell({span(8, 0, 0)});
  live(answer(1, 9, 1));  // a filter has kept the events of 9 away
  EXPECT_EQ(out(), "live");

  now += 2 * config.again_after;
  turn();
  wire::PastAsk ask;
  ASSERT_EQ(fx.sends().size(), 1U);
  EXPECT_TRUE(wire::decode(fx.envelope(fx.sends().front()), ask));
  tell({span(8, 0, 1), span(9, 0, 1)});
  give(9, 1, 1);
  end_of_answer();

  EXPECT_EQ(out(), "9:1-1 8:1-1");
}

TEST_F(ReadsCauses, ForgedCirclesEnd) {
  begin();
  tell({span(8, 0, 1), span(9, 0, 1)}, 1);
  turn();
  give(answer(1, 9, 1, 8));
  give(answer(1, 8, 1, 9));
  turn();
  EXPECT_EQ(out(), "8:1-1 9:1-1 live");
}

}  // namespace
}  // namespace boato
