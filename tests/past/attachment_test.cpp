// SPDX-License-Identifier: Apache-2.0
// The owner of a cursor that three replicas keep, when some of them say that it is somebody else's.
#include "overlay/past/attachment.hpp"

#include "tests/replica/lab.hpp"

#include <array>

namespace boato {
namespace {

using lab::peer;

class AttachmentTest : public ::testing::Test, protected lab::ReplicaLab {
 protected:
  // `found` is the owner that the replicas name at first.
  explicit AttachmentTest(const CursorOwner& found = {}) {
    for (const std::uint8_t voter : all) link(voter);
    cursor.start(now);
    for (const std::uint8_t voter : quorum) hear(voter, wire::CursorVerb::look, found.attach, found.peer);
    attach();
    EXPECT_TRUE(cursor.attached());
  }
  // Both what it is told after a look and after a save names who has the cursor.
  void hear(std::uint8_t voter, wire::CursorVerb verb, std::uint64_t attach, const PeerId& owner) {
    const std::uint64_t version = verb == wire::CursorVerb::look ? reader.raw() : saved;
    EXPECT_TRUE(cursor.on(now, *links.find(peer(voter)),
                          {tag, reader.raw(), "billing", verb, attach, owner, version, true, false, {}}));
  }
  // It takes the cursor over at two of the three.
  void attach() {
    ask();
    for (const std::uint8_t voter : quorum) hear(voter, wire::CursorVerb::save, number, self.id);
  }
  // What it asks now: true if it looks, false if it saves.
  bool ask() {
    bool looks = false;
    cursor.on_deadline(now, fx);
    for (const Send& send : fx.sends()) {
      wire::CursorAsk ask;
      if (!wire::decode(fx.envelope(send), ask)) continue;
      looks = ask.verb == wire::CursorVerb::look;
      if (looks) continue;
      number = ask.attach;
      saved = ask.version;
    }
    fx.clear();
    return looks;
  }
  void wait(Duration time) { now += time; }

  static constexpr std::array<std::uint8_t, 3> all{2, 3, 4};
  static constexpr std::array<std::uint8_t, 2> quorum{2, 3};
  static constexpr std::uint64_t step = 1 << 16;
  PastConfig config;
  TopicTag tag{7};
  ReaderId reader{1};
  wire::ReplicaSet set{std::array{peer(2), peer(3), peer(4)}};
  Attachment cursor{Attachment::Context{config, self, links, set, tag}, reader, "billing", Rng{1}};
  std::uint64_t number = 0, saved = 0;
  const PeerId other = peer(9);
};

// The reader has taken the cursor from the other peer.
class Successor : public AttachmentTest {
 protected:
  static constexpr std::uint64_t earlier = step + 77;
  Successor() : AttachmentTest{{earlier, peer(9)}} {}
};

TEST_F(AttachmentTest, OneReplicaDoesNotTakeItFromItsOwner) {
  hear(4, wire::CursorVerb::save, number + 1, other);
  EXPECT_FALSE(cursor.fenced());
  EXPECT_TRUE(cursor.doubts()) << "nothing is handed out until it is known";
  EXPECT_TRUE(ask()) << "the others may know more";
}

TEST_F(AttachmentTest, AQuorumDoes) {
  hear(4, wire::CursorVerb::save, number + 1, other);
  ask();
  hear(2, wire::CursorVerb::look, number + 1, other);
  EXPECT_TRUE(cursor.fenced());
  EXPECT_EQ(cursor.owner(), other);
}

TEST_F(AttachmentTest, WhatNoQuorumHasAsAnothersIsTakenBack) {
  const std::uint64_t before = number;
  hear(4, wire::CursorVerb::save, before + 1, other);
  for (const Duration waited : {Duration{}, config.retake_after}) {
    wait(waited);
    ask();
    hear(4, wire::CursorVerb::look, before + 1, other);
    for (const std::uint8_t voter : quorum) hear(voter, wire::CursorVerb::look, before, self.id);
    EXPECT_TRUE(cursor.doubts());
  }
  attach();
  EXPECT_TRUE(cursor.attached());
  EXPECT_FALSE(cursor.doubts());
  EXPECT_GT(number, before + 1) << "the other one is fenced if it comes back";
}

TEST_F(AttachmentTest, AnAnswerThatWasOvertakenDoesNotEndTheDoubt) {
  const std::uint64_t before = number;
  hear(4, wire::CursorVerb::save, before + 1, other);
  hear(4, wire::CursorVerb::look, before, self.id);
  hear(2, wire::CursorVerb::look, before, self.id);
  ASSERT_TRUE(ask()) << "it must not overtake the successor";

  hear(3, wire::CursorVerb::look, before + 1, other);
  EXPECT_TRUE(cursor.fenced());
}

TEST_F(AttachmentTest, ItKeepsTheRemainderOfItsNumberWhenItTakesTheCursorBack) {
  const std::uint64_t before = number;
  hear(4, wire::CursorVerb::save, before + 1, other);
  wait(config.retake_after);
  for (const std::uint8_t voter : quorum) hear(voter, wire::CursorVerb::look, before, self.id);
  attach();
  EXPECT_GT(number, before);
  EXPECT_EQ(number % step, before % step);
}

TEST_F(Successor, DoesNotYieldToAPredecessorThatHasTakenTheCursorBack) {
  const std::uint64_t retaken = earlier + (5 * step);
  for (const std::uint8_t voter : quorum) hear(voter, wire::CursorVerb::save, retaken, other);
  ASSERT_FALSE(cursor.fenced());
  EXPECT_TRUE(cursor.doubts());

  attach();
  EXPECT_TRUE(cursor.attached());
  EXPECT_GT(number, retaken);
}

TEST_F(Successor, YieldsToANewReaderAtThePeerOfItsPredecessor) {
  for (const std::uint8_t voter : quorum)
    hear(voter, wire::CursorVerb::save, earlier + (5 * step) + 1, other);
  EXPECT_TRUE(cursor.fenced());
}

TEST_F(AttachmentTest, ItStaysInDoubtWhileTooFewReplicasAnswer) {
  hear(4, wire::CursorVerb::save, number + 1, other);
  wait(std::chrono::hours{1});
  ask();
  hear(4, wire::CursorVerb::look, number + 1, other);
  EXPECT_FALSE(cursor.fenced());
  EXPECT_TRUE(cursor.doubts());
}

TEST_F(AttachmentTest, AsksAReplicaAgainWhoseLinkWasLost) {
  hear(4, wire::CursorVerb::save, number, self.id);
  const auto requests = [&] {
    wait(2 * config.again_after);
    cursor.on_link_up(now);
    cursor.on_deadline(now, fx);
    const std::size_t count = fx.sends().size();
    fx.clear();
    return count;
  };
  ASSERT_EQ(requests(), 0U);

  cursor.on_link_down(now, peer(2));
  EXPECT_EQ(requests(), 1U) << "the link may have lost the notice of a successor";
  hear(2, wire::CursorVerb::save, number, self.id);
  EXPECT_EQ(requests(), 0U);
}

}  // namespace
}  // namespace boato
