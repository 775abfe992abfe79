// SPDX-License-Identifier: Apache-2.0
// Who catches up goes on hearing what is new, and checks each event once.
#include "overlay/multicast/repair/waiting_repairs.hpp"

#include "tests/multicast/lab.hpp"

namespace boato::lab {
namespace {

struct CatchingUp : testing::Test {
  CatchingUp() {
    Key32 seed{};
    seed[5] = 1;
    toy_crypto().sign_keypair(seed, publisher, secret);
    link = lab.at(1).core->links().find(lab.at(0).self.id)->id;
    topic = lab.at(1).core->directory().find(tag)->id;
  }
  EventRef event(std::uint64_t seq) {
    const Self& self = lab.at(1).self;
    wire::BatchBuilder batch{lab.slabs().take(wire::batch_header_bytes + 64)};
    EXPECT_TRUE(batch.add({}));
    return batch.finish({self.crypto, &secret, &self.network, &topic, publisher, Incarnation{1}, Seq{seq}});
  }
  template <class M>
  void hand(const M& message, const EventRef& body) {
    std::array<std::byte, 256> envelope;
    const auto size = wire::encode(message, envelope);
    ASSERT_TRUE(size.has_value());
    lab.at(1).core->on_frame(lab.now(), link, Flow::repair, Frame{Bytes{envelope}.first(*size), body, false});
  }
  std::uint64_t checked() { return lab.at(1).counts[Counter::signatures_checked]; }

  Lab lab{2};
  const TopicTag tag = lab.all_subscribe(0);
  TopicId topic;
  LinkId link;
  PeerId publisher;  // who is gone; others have its events
  SignSecret secret{};
};

TEST_F(CatchingUp, ATurnTakesSomeAnswersAndLeavesTheRestToTheNext) {
  constexpr std::uint64_t events = 3 * WaitingRepairs::a_turn;
  for (std::uint64_t seq = 1; seq <= events; ++seq) hand(wire::Repair{tag, seq == events}, event(seq));

  lab.settle(1);
  EXPECT_EQ(lab.at(1).got.size(), WaitingRepairs::a_turn);
  EXPECT_LE(lab.at(1).core->next_deadline(), lab.now());
  lab.publish(0, tag, "new");
  lab.pass(std::chrono::milliseconds{1});

  EXPECT_EQ(lab.at(1).got.size(), events + 1);
  EXPECT_EQ(times(lab.at(1), "new"), 1U);
}

TEST_F(CatchingUp, AnAnswerIsTakenThoughItsLinkHasEnded) {
  constexpr std::uint64_t events = 2 * WaitingRepairs::a_turn;
  for (std::uint64_t seq = 1; seq <= events; ++seq) hand(wire::Repair{tag, seq == events}, event(seq));

  lab.kill(0);
  lab.pass(std::chrono::milliseconds{1});

  EXPECT_EQ(lab.at(1).got.size(), events);
}

TEST_F(CatchingUp, WhoeverSendsWithoutEndFillsNoMemory) {
  constexpr std::uint64_t beyond = 10;
  const EventRef same = event(1);
  for (std::size_t i = 0; i < WaitingRepairs::a_turn + WaitingRepairs::waiting_max + beyond; ++i)
    hand(wire::Repair{tag, true}, same);

  lab.settle(1);

  EXPECT_EQ(lab.at(1).counts[Counter::events_duplicate], WaitingRepairs::a_turn + beyond - 1);
}

TEST_F(CatchingUp, WhatIsHereAlreadyNeedsNoSignature) {
  hand(wire::Repair{tag, true}, event(1));
  lab.settle(1);
  const std::uint64_t once = checked();

  for (int again = 0; again < 5; ++again) hand(wire::Repair{tag, true}, event(1));
  lab.settle(1);

  EXPECT_EQ(checked(), once);
  EXPECT_EQ(lab.at(1).got.size(), 1U);
  EXPECT_EQ(lab.at(1).counts[Counter::events_duplicate], 5U);
}

}  // namespace
}  // namespace boato::lab
