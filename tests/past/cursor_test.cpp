// SPDX-License-Identifier: Apache-2.0
// Two owners of one cursor and the replica that keeps it, without a network: what one says the other hears.
#include "overlay/past/attachment.hpp"
#include "overlay/past/cursor_keeper.hpp"
#include "overlay/past/spans.hpp"
#include "tests/replica/lab.hpp"

#include <memory>

namespace boato {
namespace {

using lab::peer;

class Cursors : public ::testing::Test, protected lab::ReplicaLab {
 protected:
  struct Owner {
    Self self;
    std::unique_ptr<Attachment> cursor;
  };
  Cursors() {
    link(2);
    link(8);
    link(9);
    log = journal.open(topic, {});
    new_replica();
    for (Owner* owner : {&first, &second}) {
      owner->self.id = peer(owner == &first ? 8 : 9);
      owner->cursor = std::make_unique<Attachment>(Attachment::Context{config, owner->self, links, set, tag},
                                                   ReaderId{owner->self.id.raw[0]}, "billing", Rng{1});
    }
  }
  void new_replica() {
    keeper = std::make_unique<CursorKeeper>(CursorKeeper::Context{config, self, links, tag, topic}, log);
  }
  // Carries what is said until nobody says anything; `store`: the replica's disk answers.
  void talk(Owner& owner, bool store = true) {
    for (int round = 0; round < 10; ++round) {
      owner.cursor->on_deadline(now, fx);
      carry(owner, store);
    }
  }
  void carry(Owner& owner, bool store) {
    struct Sent {
      LinkId to;
      std::vector<std::byte> bytes;
    };
    std::vector<Sent> sent;
    for (const Send& s : fx.sends()) {
      const Bytes envelope = fx.envelope(s);
      sent.push_back({s.link, {envelope.begin(), envelope.end()}});
    }
    fx.clear();
    for (const Sent& s : sent) {
      wire::CursorAsk ask;
      wire::CursorTell tell;
      if (wire::decode(s.bytes, ask)) {
        EXPECT_TRUE(keeper->on(now, *links.find(owner.self.id), ask, journal, fx));
      }
      if (wire::decode(s.bytes, tell)) {
        EXPECT_TRUE((s.to == LinkId{8} ? first : second).cursor->on(now, *links.find(peer(2)), tell));
      }
    }
    if (!store || !journal.pending()) return;
    journal.flush(now, fx);
    ++persists;
    journal.on_persisted(
        Persisted{PersistNumber{persists}}, [](const Journal::Asked&, std::optional<Refusal>) {},
        [&](const Journal::Saved& saved, bool kept) { keeper->on_saved(saved, kept, fx); });
  }
  static StreamSpan upto(std::uint64_t n) { return {peer(5), Incarnation{1}, Seq{0}, Seq{n}}; }

  PastConfig config;
  TopicTag tag{7};
  wire::ReplicaSet set{std::array{peer(2)}};
  JournalConfig journal_config;
  Journal journal{journal_config};
  LogSlot log{};
  std::uint64_t persists = 0;
  std::unique_ptr<CursorKeeper> keeper;
  Owner first, second;
};

TEST_F(Cursors, TheNextOwnerGoesOnWhereTheLastWas) {
  first.cursor->start(now);
  talk(first);
  ASSERT_TRUE(first.cursor->attached());
  EXPECT_FALSE(first.cursor->begun());
  first.cursor->begin(now, {});
  const StreamSpan taken = upto(7);
  first.cursor->take(now, std::span{&taken, 1});
  const std::uint64_t number = first.cursor->save(now);
  talk(first);
  EXPECT_GE(first.cursor->saved(), number);

  second.cursor->start(now);
  talk(second);
  ASSERT_TRUE(second.cursor->attached());
  EXPECT_TRUE(second.cursor->begun());
  ASSERT_EQ(second.cursor->taken().size(), 1U);
  EXPECT_EQ(second.cursor->taken()[0].upto, Seq{7});
  EXPECT_TRUE(first.cursor->fenced());
  EXPECT_EQ(first.cursor->owner(), peer(9));
}

TEST_F(Cursors, ANewCursorIsReadyOnlyWhenItsStartIsOnDisk) {
  first.cursor->start(now);
  talk(first);
  ASSERT_TRUE(first.cursor->attached());
  first.cursor->begin(now, std::array{upto(7)});
  talk(first, false);
  EXPECT_FALSE(first.cursor->ready());
  talk(first);
  EXPECT_TRUE(first.cursor->ready());
}

TEST_F(Cursors, AnOwnerThatIsFencedBeforeItsStartIsNotReady) {
  first.cursor->start(now);
  talk(first);
  second.cursor->start(now);
  talk(second);
  ASSERT_TRUE(first.cursor->fenced());
  EXPECT_FALSE(first.cursor->ready());
}

TEST_F(Cursors, ASuccessorThatLookedBeforeTheStartWasStoredKeepsThatStart) {
  first.cursor->start(now);
  talk(first);
  second.cursor->start(now);
  second.cursor->on_deadline(now, fx);
  carry(second, true);  // the look
  carry(second, true);  // its answer
  first.cursor->begin(now, std::array{upto(7)});
  talk(first);
  ASSERT_TRUE(first.cursor->ready());

  talk(second);

  EXPECT_TRUE(second.cursor->ready());
  ASSERT_EQ(second.cursor->taken().size(), 1U);
  EXPECT_EQ(second.cursor->taken()[0].upto, Seq{7});
}

TEST_F(Cursors, NothingIsSavedBeforeTheDiskHasIt) {
  first.cursor->start(now);
  talk(first);
  first.cursor->begin(now, {});
  talk(first);
  const std::uint64_t number = first.cursor->save(now);
  talk(first, false);
  EXPECT_LT(first.cursor->saved(), number);
  carry(first, true);
  carry(first, true);
  EXPECT_GE(first.cursor->saved(), number);
}

TEST_F(Cursors, OtherReplicasGetAllOfIt) {
  first.cursor->start(now);
  talk(first);
  first.cursor->begin(now, {});
  const StreamSpan taken = upto(7);
  first.cursor->take(now, std::span{&taken, 1});
  first.cursor->save(now);
  talk(first);
  new_replica();
  first.cursor->ask_anew(now);
  talk(first);
  EXPECT_TRUE(first.cursor->attached());
  EXPECT_TRUE(first.cursor->clean());
  second.cursor->start(now);
  talk(second);
  ASSERT_EQ(second.cursor->taken().size(), 1U);
  EXPECT_EQ(second.cursor->taken()[0].upto, Seq{7});
}

TEST_F(Cursors, WhatIsForgottenIsGoneAndItsOwnerIsTold) {
  first.cursor->start(now);
  talk(first);
  first.cursor->begin(now, {});
  const StreamSpan taken = upto(7);
  first.cursor->take(now, std::span{&taken, 1});
  first.cursor->save(now);
  talk(first);

  second.cursor->start(now);
  const std::uint64_t number = second.cursor->forget(now);
  talk(second, false);
  EXPECT_LT(second.cursor->saved(), number) << "the disk has not said so";
  now += 2 * config.again_after;
  talk(second);

  EXPECT_GE(second.cursor->saved(), number);
  EXPECT_TRUE(second.cursor->known());
  EXPECT_TRUE(first.cursor->fenced());
  EXPECT_TRUE(keeper->cursors({}).empty());
}

TEST_F(Cursors, OneThatNobodyUsesStaysUntilANewOneNeedsItsRoom) {
  config.cursors_max = 1;
  second.cursor = std::make_unique<Attachment>(Attachment::Context{config, second.self, links, set, tag},
                                               ReaderId{9}, "audit", Rng{1});
  first.cursor->start(now);
  talk(first);
  first.cursor->begin(now, {});
  talk(first);
  now += config.cursor_life - config.refresh_every;
  talk(first);  // it says each day that it is there
  now += config.refresh_every;
  keeper->on_deadline(now, journal);
  second.cursor->start(now);
  talk(second);
  EXPECT_TRUE(second.cursor->take_refusal());
  EXPECT_EQ(second.cursor->saved(), 0U);

  now += config.cursor_life;
  keeper->on_deadline(now, journal);
  EXPECT_EQ(keeper->cursors({}).at(0).name, "billing");
  EXPECT_EQ(keeper->next_deadline(), never);

  talk(second);
  EXPECT_GT(second.cursor->saved(), 0U);
  ASSERT_EQ(keeper->cursors({}).size(), 1U);
  EXPECT_EQ(keeper->cursors({}).at(0).name, "audit");

  config.cursors_max = 2;
  first.cursor = std::make_unique<Attachment>(Attachment::Context{config, first.self, links, set, tag},
                                              ReaderId{8}, "billing", Rng{1});
  first.cursor->start(now);
  talk(first);
  EXPECT_TRUE(first.cursor->begun()) << "a new cursor would skip the events since the deletion";
  EXPECT_TRUE(first.cursor->taken().empty());
}

TEST_F(Cursors, OneThatNobodyUsesHoldsNoEventsBack) {
  keeper = std::make_unique<CursorKeeper>(CursorKeeper::Context{config, self, links, tag, topic, true}, log);
  first.cursor->start(now);
  talk(first);
  first.cursor->begin(now, std::array{upto(3)});
  talk(first);

  now += config.cursor_life;
  keeper->on_deadline(now, journal);

  const auto writes = journal.take(now);
  ASSERT_TRUE(writes.has_value());
  EXPECT_FALSE(std::get<HoldFrom>(writes->ops.back()).needed);
}

TEST_F(Cursors, TheStoreIsToldWhatTheSlowestNeeds) {
  keeper = std::make_unique<CursorKeeper>(CursorKeeper::Context{config, self, links, tag, topic, true}, log);
  const auto held = [&] {
    keeper->on_deadline(now, journal);
    std::vector<HoldFrom> holds;
    const auto persist = journal.take(now);
    if (persist) {
      ++persists;
      for (const PersistOp& op : persist->ops)
        if (const auto* hold = std::get_if<HoldFrom>(&op)) holds.push_back(*hold);
      journal.on_persisted(Persisted{PersistNumber{persists}},
                           [](const Journal::Asked&, std::optional<Refusal>) {});
    }
    return holds;
  };
  ASSERT_EQ(held().size(), 1U);  // at once: there are none
  wire::CursorAsk ask{tag, 1, "slow", wire::CursorVerb::save, 1, 1, true, {}};
  std::array<std::byte, span_bytes_max> room;
  for (const std::uint64_t n : {3, 8}) {
    SpanWriter writer{room};
    ASSERT_TRUE(writer.add(upto(n)));
    ask.spans = writer.written();
    ASSERT_TRUE(keeper->on(now, *links.find(peer(8)), ask, journal, fx));
    ask.name = "fast";
  }
  now += config.hold_every;

  const auto holds = held();
  ASSERT_EQ(holds.size(), 1U);
  EXPECT_TRUE(holds[0].needed);
  ASSERT_EQ(holds[0].passed.size(), 1U);
  EXPECT_EQ(holds[0].passed[0].upto, Seq{3});
}

TEST_F(Cursors, PositionsOnlyGrow) {
  first.cursor->start(now);
  talk(first);
  first.cursor->begin(now, {});
  for (const std::uint64_t n : {9, 4}) {
    const StreamSpan taken = upto(n);
    first.cursor->take(now, std::span{&taken, 1});
    first.cursor->save(now);
    talk(first);
  }
  EXPECT_EQ(first.cursor->taken()[0].upto, Seq{9});
  KeptStreams kept;
  EXPECT_EQ(keeper->cursors(kept).front().name, "billing");
}

}  // namespace
}  // namespace boato
