// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/catch_up.hpp"
#include "overlay/past/spans.hpp"
#include "overlay/wire/event_messages.hpp"
#include "tests/replica/lab.hpp"

#include <gmock/gmock.h>

#include <array>
#include <memory>

namespace boato {
namespace {

using lab::peer;

class Holding : public ::testing::Test, protected lab::ReplicaLab {
 protected:
  explicit Holding(bool is_channel = false) {
    holder = std::make_unique<Holder>(
        Holder::Context{config, self, links, set, configuration, tag, topic, slabs, false, false, is_channel,
                        nullptr, [this](auto... args) { catch_up->on_unstored(args...); }},
        journal.open(topic, {}));
    start_catch_up(false);
    link(9);
  }

  void start_catch_up(bool on_disk) {
    catch_up.emplace(CatchUp::Context{self, links, set, tag, topic, TopicSlot{0}, streams, cache, *holder,
                                      journal, on_disk, on_disk});
  }
  void keep(const Batch& b) { holder->keep(now, tag_of_stream(9), b.view, b.bytes, journal, fx); }
  // What was asked for goes to the store, which answers for all of it but what it refuses.
  void answer(std::optional<Refusal> refuse = {}) {
    journal.flush(now, fx);
    std::vector<Persisted> answers;
    struct Host {
      std::vector<Persisted>& answers;
      std::optional<Refusal> refuse;
      std::size_t& appends;
      void on_persist(Persist&& p) const {
        Persisted a{p.batch, {}};
        for (std::uint32_t i = 0; i < p.ops.size(); ++i)
          if (std::holds_alternative<AppendBatch>(p.ops[i])) {
            ++appends;
            if (refuse) a.refused.push_back({i, *refuse});
          }
        answers.push_back(std::move(a));
      }
      void on_read(const ReadWish&) const {}
      void on_send(LinkId, Flow, Bytes, const EventRef&) const {}
      void on_deliver(const Delivery&) const {}
      void on_gap(const GapNotice&) const {}
      void on_notice(const TopicNotice&) const {}
      void on_taken(const TakenNotice&) const {}
      void on_dial(const DialWish&) const {}
      void on_close(LinkId, CloseReason) const {}
      void on_note(const Note&) const {}
      void on_drop(const Drop&) const {}
    };
    fx.drain(Host{answers, refuse, appends});
    for (const Persisted& a : answers)
      journal.on_persisted(a, [&](const Journal::Asked& asked, std::optional<Refusal> no) {
        holder->on_stored(now, asked, no);
      });
    holder->tell(fx);
  }

  HolderConfig config;
  JournalConfig journal_config;
  Journal journal{journal_config};
  // The range that was asked of another replica since the effects were cleared last.
  std::optional<SeqRange> pulled(std::uint8_t of) {
    for (const Send& send : fx.sends()) {
      wire::Pull pull;
      HaveEntry entry;
      if (send.link == LinkId{of} && wire::decode(fx.envelope(send), pull) &&
          HaveReader{pull.streams}.next(entry) && entry.tag == tag_of_stream(9))
        return entry.runs[0];
    }
    return std::nullopt;
  }
  void wait() {
    now = catch_up->next_deadline();
    catch_up->on_deadline(now, fx);
  }

  TopicTag tag{7};
  wire::ReplicaSet set{std::array{peer(1), peer(2), peer(3)}};
  std::uint64_t configuration = 1;
  StreamSet streams{{}, topic, toy_crypto()};
  EventCache cache{{}};
  std::unique_ptr<Holder> holder;
  std::optional<CatchUp> catch_up;
  std::size_t appends = 0;
};

TEST_F(Holding, SaysHeldOnlyWhenTheStoreHasAnswered) {
  keep(batch(9, 1, 3));
  holder->tell(fx);
  EXPECT_EQ(told(9, 9), 0U);
  answer();
  EXPECT_EQ(told(9, 9), 3U);
  holder->check_invariants();
}

TEST_F(Holding, NeverStepsOverAHole) {
  keep(batch(9, 1));
  keep(batch(9, 3));
  answer();
  EXPECT_EQ(told(9, 9), 1U);
  keep(batch(9, 2));
  answer();
  EXPECT_EQ(told(9, 9), 3U);
}

TEST_F(Holding, AsksForABatchOnceAndSaysAgainWhatItHoldsToWhoSendsItAgain) {
  keep(batch(9, 1));
  keep(batch(9, 1));
  answer();
  EXPECT_EQ(appends, 1U);
  fx.clear();
  keep(batch(9, 1));
  answer();
  EXPECT_EQ(appends, 1U);
  EXPECT_EQ(told(9, 9), 1U);
}

TEST_F(Holding, WhatAFullDiskRefusedIsNotHeldAndIsAskedForAgainWhenItComesAgain) {
  keep(batch(9, 1));
  answer(Refusal::disk_full);
  EXPECT_EQ(told(9, 9), 0U);
  EXPECT_TRUE(catch_up->wants(tag_of_stream(9)));
  EXPECT_NE(catch_up->next_deadline(), never);
  keep(batch(9, 1));
  answer();
  EXPECT_EQ(appends, 2U);
  EXPECT_EQ(told(9, 9), 1U);
}

TEST_F(Holding, OtherBytesUnderTheSameNumbersAreNotHeld) {
  keep(batch(9, 1));
  answer(Refusal::conflict);
  EXPECT_EQ(told(9, 9), 0U);
  EXPECT_FALSE(catch_up->wants(tag_of_stream(9)));
}

TEST_F(Holding, GoesOnWhereTheStoreEnded) {
  holder->recover({{peer(9), Incarnation{1}}, Seq{2}, Seq{10}, {{Seq{12}, Seq{13}}}});
  EXPECT_EQ(holder->stored_upto(tag_of_stream(9)), Seq{10});
  EXPECT_TRUE(holder->kept().any_stored(tag_of_stream(9), {Seq{12}, Seq{12}}));
  EXPECT_FALSE(holder->kept().any_stored(tag_of_stream(9), {Seq{11}, Seq{11}}));
  EXPECT_FALSE(holder->kept().any_stored(tag_of_stream(9), {Seq{1}, Seq{2}}));  // under its floor
  keep(batch(9, 11));
  answer();
  EXPECT_EQ(told(9, 9), 13U);
}

TEST_F(Holding, ReadsForOneLinkOneThingAtATime) {
  keep(batch(9, 1));
  answer();
  EXPECT_TRUE(holder->read(LinkId{9}, tag_of_stream(9), {Seq{1}, Seq{1}}, fx));
  EXPECT_FALSE(holder->read(LinkId{9}, tag_of_stream(9), {Seq{1}, Seq{1}}, fx));
  holder->on_read(LinkId{9});
  EXPECT_TRUE(holder->read(LinkId{9}, tag_of_stream(9), {Seq{1}, Seq{1}}, fx));
  EXPECT_FALSE(holder->read(LinkId{8}, tag_of_stream(8), {Seq{1}, Seq{1}}, fx));  // not kept here
}

TEST_F(Holding, WhatTheCacheHasLostIsPulledFromAnotherReplicaUntilItIsOnDisk) {
  link(2);
  keep(batch(9, 1));
  answer(Refusal::disk_full);
  wait();
  EXPECT_EQ(pulled(2), (SeqRange{Seq{1}, Seq{1}}));
  fx.clear();
  wait();
  EXPECT_TRUE(pulled(2));
  keep(batch(9, 1));  // its answer
  answer();
  EXPECT_EQ(told(9, 9), 1U);
  fx.clear();
  wait();
  EXPECT_FALSE(pulled(2));
  EXPECT_EQ(catch_up->next_deadline(), never);
}

TEST_F(Holding, SkipsAllLostHolesAtOnce) {
  for (const std::uint64_t event : {2U, 5U, 7U}) keep(batch(9, event));
  answer();

  holder->skip_lost(tag_of_stream(9), Seq{4});

  const KeptStream& kept = *holder->kept().find(tag_of_stream(9));
  EXPECT_EQ(kept.stored.frontier(), Seq{5});
  EXPECT_EQ(kept.floor, Seq{1});
  EXPECT_EQ(kept.lost, (std::vector<SeqRange>{{Seq{1}, Seq{1}}, {Seq{3}, Seq{4}}}));
}

class HoldingAnnouncements : public Holding {
 protected:
  HoldingAnnouncements() : Holding{true} {}
  void sync(std::optional<Refusal> refuse = {}) {
    journal.end_deferral();
    answer(refuse);
  }
  void await_retry() {
    now += std::chrono::seconds{10};
    catch_up->on_deadline(now, fx);
  }
};

TEST_F(HoldingAnnouncements, KeepsWhatAFullDiskRefusesUntilItHasSpace) {
  keep(batch(9, 1));
  sync(Refusal::disk_full);
  await_retry();
  sync(Refusal::disk_full);
  ASSERT_EQ(appends, 2U);

  await_retry();
  sync();
  EXPECT_EQ(holder->stored_upto(tag_of_stream(9)), Seq{1}) << "neither a cache nor a peer had a copy";
}

TEST_F(Holding, WhoBecomesAReplicaLateFetchesWhatHadPassed) {
  link(2);
  catch_up->want(now, tag_of_stream(9), {peer(9), Incarnation{1}}, Seq{5});
  keep(batch(9, 6));
  answer();
  EXPECT_EQ(told(9, 9), 0U);
  wait();
  EXPECT_EQ(pulled(2), (SeqRange{Seq{1}, Seq{5}}));
  keep(batch(9, 1, 5));
  answer();
  EXPECT_EQ(told(9, 9), 6U);
}

TEST_F(Holding, NeverEndsTheSearchForWhatNobodyHas) {
  link(2);
  catch_up->want(now, tag_of_stream(9), {peer(9), Incarnation{1}}, Seq{5});
  for (int i = 0; i < 1000; ++i) wait();
  int requests = 0;
  for (const Time end = now + std::chrono::hours{1}; now < end; requests += pulled(2) ? 1 : 0) {
    fx.clear();
    wait();
  }
  EXPECT_EQ(requests, 30);
}

// Events that went to those alone that want them may reach a replica before their batch does.
TEST_F(Holding, OfABatchThatItHasInPartItAsksForTheRestToBeKept) {
  const Batch whole = batch(9, 1, 10, true);
  Divider divider;
  const auto cut = [&](std::uint64_t first, std::uint64_t last) {
    divider.begin(toy_crypto(), whole.view);
    Batch piece{divider.cut(slabs, {Seq{first}, Seq{last}}), {}};
    piece.view = *wire::parse_batch(piece.bytes.bytes());
    return piece;
  };
  keep(cut(4, 5));
  answer();
  EXPECT_EQ(told(9, 9), 0U);
  keep(cut(8, 8));  // not answered yet
  keep(whole);
  answer();
  EXPECT_EQ(told(9, 9), 10U);
  EXPECT_EQ(appends, 5U);  // 4..5, 8, 1..3, 6..7, 9..10
  keep(whole);
  keep(cut(4, 7));
  answer();
  EXPECT_EQ(appends, 5U);
}

TEST_F(Holding, AForgottenStreamContinuesAtTheFloorThatTheStoreReports) {
  keep(batch(9, 1));
  answer();
  const auto any = [](const KeptStream&) { return true; };
  holder->forget_expired(any);
  EXPECT_EQ(holder->kept().size(), 1U);
  holder->on_floor(tag_of_stream(9), Seq{1});
  holder->forget_expired(any);
  EXPECT_EQ(holder->kept().size(), 0U);

  keep(batch(9, 2));

  const auto writes = journal.take(now);
  ASSERT_TRUE(writes.has_value());
  EXPECT_TRUE(std::ranges::any_of(writes->ops,
                                  [](const auto& op) { return std::holds_alternative<RaiseFloor>(op); }));
  holder->on_floor(tag_of_stream(9), Seq{1});
  EXPECT_EQ(holder->stored_upto(tag_of_stream(9)), Seq{1});
}

TEST_F(Holding, TakesNoMoreStreamsThanItMay) {
  config.streams_max = 1;
  keep(batch(9, 1));
  const Batch other = batch(8, 1);
  holder->keep(now, tag_of_stream(8), other.view, other.bytes, journal, fx);
  ASSERT_EQ(fx.drops().size(), 1U);
  EXPECT_EQ(fx.drops()[0].reason, DropReason::streams_full);
  answer();
  EXPECT_EQ(appends, 1U);
}

TEST_F(Holding, AStoreThatHasFailedTakesNothingAndWhatComesIsCounted) {
  journal.fail();
  keep(batch(9, 1, 3));
  ASSERT_EQ(fx.drops().size(), 1U);
  EXPECT_EQ(fx.drops()[0].reason, DropReason::store_refused);
  EXPECT_EQ(fx.drops()[0].n, 3U);
}

TEST_F(Holding, ADeferredWriteSharesTheNextSyncOrGetsItsOwnLater) {
  answer();
  keep(batch(9, 1));
  journal.defer_last();
  EXPECT_FALSE(journal.take(now));
  EXPECT_FALSE(journal.pending());
  keep(batch(9, 2));
  EXPECT_EQ(journal.take(now).value_or(Persist{}).ops.size(), 2U);
  EXPECT_EQ(journal.next_deadline(), never);

  keep(batch(9, 3));
  journal.defer_last();
  EXPECT_FALSE(journal.take(now));
  ASSERT_EQ(journal.next_deadline(), now + journal_config.defer_for);
  journal.on_deadline(journal.next_deadline());
  EXPECT_TRUE(journal.take(now + journal_config.defer_for));
}

TEST_F(Holding, AJournalThatIsFullTakesNoMoreUntilItIsAnswered) {
  journal_config.waiting_bytes_max = 1;
  Journal tight{journal_config};
  const Batch first = batch(9, 1), second = batch(9, 2);
  holder->keep(now, tag_of_stream(9), first.view, first.bytes, tight, fx);
  EXPECT_FALSE(tight.has_room());
  holder->keep(now, tag_of_stream(9), second.view, second.bytes, tight, fx);
  EXPECT_TRUE(catch_up->wants(tag_of_stream(9)));
}

class CatchingUp : public Holding {
 protected:
  CatchingUp() {
    std::ranges::copy(peer(9).raw, secret.begin() + 32);  // the toy signature depends only on this half
    start_catch_up(true);
    link(2);
  }

  // The events of the newest request. The next reply answers it.
  std::vector<SeqRange> requested() {
    std::vector<StreamSpan> spans;
    for (const Send& send : fx.sends())
      if (wire::PastRead read; wire::decode(fx.envelope(send), read) && read_spans(read.spans, spans)) {
        source = send.link;
        reader = read.reader;
      }
    fx.clear();
    std::vector<SeqRange> ranges(spans.size());
    std::ranges::transform(spans, ranges.begin(), [](const StreamSpan& span) {
      return SeqRange{next(span.from), span.upto};
    });
    return ranges;
  }

  void reply(unsigned flags, const EventRef& body = {}, std::optional<SeqRange> expired = {}) {
    std::array<std::byte, span_bytes_max> room;
    SpanWriter spans{room};
    if (expired) spans.add({key.publisher, key.incarnation, Seq{expired->first.raw() - 1}, expired->last});
    ASSERT_TRUE(catch_up->on(now, *links.find(source),
                             {tag, reader, static_cast<std::uint8_t>(flags), 0, spans.written()}, body, fx));
  }

  static std::vector<SeqRange> only(std::uint64_t first, std::uint64_t last) {
    return {{Seq{first}, Seq{last}}};
  }

  const StreamKey key{peer(9), Incarnation{1}};
  const StreamTag stream = tag_of_stream(9);
  LinkId source;
  std::uint32_t reader = 0;
};

TEST_F(CatchingUp, AnAnswerIsFollowedByTheNextRequestWithoutATimer) {
  catch_up->want(now, stream, key, Seq{100});
  wait();
  EXPECT_EQ(requested(), only(1, 100));
  reply(0, batch(9, 1, 10).bytes);
  reply(wire::past_last | wire::past_more);
  EXPECT_EQ(requested(), only(11, 100));
  answer();
  EXPECT_EQ(catch_up->progress().missing, 90U);
}

TEST_F(CatchingUp, WaitsForAStalledStoreHoweverLongThatTakes) {
  journal.keep_order(holder->log(), tag, 1, true, std::vector<std::byte>(journal_config.waiting_bytes_max));
  keep(batch(9, 1, 5));
  for (const Time end = now + std::chrono::hours{1}; now < end;) wait();
  EXPECT_THAT(requested(), testing::IsEmpty());
  answer();
  wait();
  EXPECT_EQ(requested(), only(1, 5));
}

TEST_F(CatchingUp, DamageIsFinalOnlyWhenEveryReplicaLacksTheEvents) {
  holder->recover({key, {}, Seq{9}, {}});
  catch_up->on_damage(now, stream, only(4, 5));
  wait();
  EXPECT_EQ(requested(), only(4, 5));
  reply(wire::past_last);
  EXPECT_EQ(catch_up->progress().damaged, 2U);
  EXPECT_TRUE(holder->kept().any_stored(stream, {Seq{4}, Seq{5}})) << "it must not deny them";
  link(3);
  wait();
  EXPECT_EQ(requested(), only(4, 5));
  reply(wire::past_last);
  EXPECT_EQ(catch_up->progress().destroyed, 2U);
  EXPECT_FALSE(holder->kept().any_stored(stream, {Seq{4}, Seq{5}}));
}

TEST_F(CatchingUp, NeitherALateNorADamagedAnswerProvesThatASourceLacksEvents) {
  catch_up->want(now, stream, key, Seq{3});
  const auto has_all = [&] { return catch_up->has_all_of(std::array{peer(2)}, stream, Seq{3}); };
  wait();
  requested();
  wait();
  reply(wire::past_last);
  EXPECT_FALSE(has_all());
  requested();
  reply(wire::past_last | wire::past_damaged);
  EXPECT_FALSE(has_all());
  wait();
  requested();
  reply(wire::past_last);
  EXPECT_TRUE(has_all());
}

TEST_F(CatchingUp, ASourceThatCountsNoBatchesMustMarkEventsAsAbsent) {
  links.edit(LinkId{2})->flags &= ~wire::flag_denials;
  catch_up->want(now, stream, key, Seq{3});
  for (const bool is_marked : {false, true}) {
    wait();
    EXPECT_EQ(requested(), only(1, 3));
    reply(wire::past_last | (is_marked ? unsigned{wire::past_absent} : 0U));
    EXPECT_EQ(catch_up->has_all_of(std::array{peer(2)}, stream, Seq{3}), is_marked);
  }
}

TEST_F(CatchingUp, AnExpiredEventClosesItsHoleAndLeavesEarlierEvents) {
  holder->recover({key, {}, Seq{2}, {{Seq{4}, Seq{4}}}});
  catch_up->want(now, stream, key, Seq{4});
  wait();
  requested();
  reply(wire::past_last, {}, SeqRange{Seq{3}, Seq{3}});
  answer();
  EXPECT_EQ(holder->stored_upto(stream), Seq{4});
  EXPECT_TRUE(holder->kept().any_stored(stream, {Seq{1}, Seq{1}}));
}

TEST_F(Holding, AQuietLogOvertakesAFloodThatKeepsItsOwnOrder) {
  Journal shared{journal_config};
  const LogSlot flood{1}, quiet{2};
  std::uint64_t flooded = 0;
  while (shared.has_room(flood))
    shared.keep_order(flood, tag, ++flooded, false, std::vector<std::byte>(1 << 20));
  ASSERT_TRUE(shared.has_room(quiet));
  shared.keep_order(quiet, tag, 1000, false, std::vector<std::byte>(10));
  std::vector<std::uint64_t> written;
  while (const auto persist = shared.take(now))
    shared.on_persisted({persist->batch},
                        [&](const Journal::Asked& asked, auto) { written.push_back(asked.order); });
  EXPECT_LT(std::ranges::find(written, 1000U) - written.begin(), 4);
  std::erase(written, 1000U);
  EXPECT_EQ(written.size(), flooded);
  EXPECT_TRUE(std::ranges::is_sorted(written));
}

}  // namespace
}  // namespace boato
