// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/state_transfer.hpp"

#include "overlay/past/coverage.hpp"
#include "overlay/past/spans.hpp"
#include "tests/replica/lab.hpp"

#include <gmock/gmock.h>

#include <array>

namespace boato {
namespace {

using lab::peer;

// Replicas 2, 3 and 4 have decided that 1, which this is, 4 and 5 follow them.
class Inherits : public ::testing::Test, protected lab::ReplicaLab {
 protected:
  Inherits() {
    const std::array before{peer(2), peer(3), peer(4)}, after{peer(1), peer(4), peer(5)};
    former = wire::ReplicaSet{before};
    present = wire::ReplicaSet{after};
    for (std::uint8_t n = 2; n <= 5; ++n) link(n);
    begin(former, CopyState::none);
  }
  void begin(const wire::ReplicaSet& before, CopyState own) {
    heir.emplace(now, StateTransfer::Context{config, self, links, tag, topic, holder, catch_up},
                 Witnesses{before, present, self.id, own, on_disk}, number);
  }
  // Peer `by` says that it keeps so many events of peer 9.
  void tell(std::uint8_t by, std::uint64_t upto, bool whole = false, bool lost = false) {
    std::array<std::byte, 256> room;
    SpanWriter writer{room};
    ASSERT_TRUE(writer.add({peer(9), Incarnation{1}, {}, Seq{upto}}));
    const wire::PastTell told{tag, wire::heir_reader, 1, false, writer.written(), lost ? 0 : number, whole};
    ASSERT_TRUE(heir->on(now, *links.find(LinkId{by}), told));
  }
  void pass() {
    now += std::chrono::seconds{1};
    catch_up.on_deadline(now, fx);
    heir->on_deadline(now, fx);
  }
  void keep(std::uint64_t upto) {
    for (std::uint64_t seq = 1; seq <= upto; ++seq) {
      const Batch b = batch(9, seq);
      holder.keep(now, tag_of_stream(9), b.view, b.bytes, journal, fx);
    }
    journal.flush(now, fx);
    ASSERT_FALSE(fx.persists().empty());
    for (const Persist& p : fx.persists())
      journal.on_persisted({p.batch, {}}, [&](const Journal::Asked& what, std::optional<Refusal> no) {
        holder.on_stored(now, what, no);
      });
  }

  bool on_disk = true;
  TopicTag tag{7};
  const std::uint64_t number = 2;
  PastConfig config;
  HolderConfig holder_config;
  JournalConfig journal_config;
  Journal journal{journal_config};
  wire::ReplicaSet former, present;
  Holder holder{{holder_config, self, links, present, number, tag, topic, slabs}, journal.open(topic, {})};
  StreamSet streams{{}, topic, toy_crypto()};
  EventCache cache{{}};
  CatchUp catch_up{{self, links, present, tag, topic, TopicSlot{0}, streams, cache, holder, journal}};
  std::optional<StateTransfer> heir;
};

TEST_F(Inherits, WhatAQuorumOfTheFormerReplicasHolds) {
  tell(2, 3);
  keep(3);
  pass();
  EXPECT_FALSE(heir->done()) << "one of three may lack what was acknowledged";

  tell(3, 2);
  pass();

  EXPECT_TRUE(heir->done());
}

TEST_F(Inherits, NotWhatNoReplicaCanSupply) {
  std::ranges::copy(peer(9).raw, secret.begin() + 32);  // the toy signature depends only on this half
  tell(2, 4);
  tell(3, 4);
  keep(3);
  const auto answer_reads = [&](std::uint8_t silent) {
    pass();
    for (std::size_t i = 0; i < fx.sends().size(); ++i) {
      const LinkId to = fx.sends()[i].link;
      if (wire::PastRead asked; to != LinkId{silent} && wire::decode(fx.envelope(fx.sends()[i]), asked)) {
        ASSERT_TRUE(catch_up.on(now, *links.find(to), {tag, asked.reader, wire::past_last, 0, {}},
                                batch(9, 3).bytes, fx));
      }
    }
    fx.clear();
  };
  links.edit(LinkId{3})->flags &= ~wire::flag_denials;
  for (int second = 0; second < 600; ++second) answer_reads(3);
  EXPECT_FALSE(heir->done()) << "3 may have the event";
  for (int second = 0; second < 600; ++second) answer_reads(0);
  EXPECT_FALSE(heir->done()) << "3 does not count its batches, so its queue may have dropped one";
  links.edit(LinkId{3})->flags |= wire::flag_denials;
  for (int second = 0; second < 600; ++second) answer_reads(0);
  EXPECT_TRUE(heir->done());
}

TEST_F(Inherits, ANewReplicaIsAskedForEachHoleThatTheOthersHaveDenied) {
  const auto deny_for = [&](int seconds) {
    for (int second = 0; second < seconds; ++second) {
      now += std::chrono::seconds{1};
      catch_up.on_deadline(now, fx);
      for (std::size_t i = 0; i < fx.sends().size(); ++i) {
        const LinkId to = fx.sends()[i].link;
        if (wire::PastRead asked; wire::decode(fx.envelope(fx.sends()[i]), asked)) {
          ASSERT_TRUE(catch_up.on(now, *links.find(to), {tag, asked.reader, wire::past_last, 0, {}}, {}, fx));
        }
      }
      fx.clear();
    }
  };
  for (const auto publisher : {std::uint8_t{8}, std::uint8_t{9}}) {
    catch_up.want(now, tag_of_stream(publisher), {peer(publisher), Incarnation{1}}, Seq{3});
    deny_for(333);
  }
  ASSERT_EQ(catch_up.progress().missing, 0U);

  present = wire::ReplicaSet{std::array{peer(1), peer(3), peer(4)}};
  ASSERT_EQ(catch_up.progress().missing, 6U) << "3 may have the events";
  deny_for(600);

  EXPECT_EQ(catch_up.progress().missing, 0U);
}

// Planted fault 415 breaks it.
TEST_F(Inherits, FromOneThatHasItAllWhenTheFormerOnesAreGone) {
  tell(5, 3);  // is no former one, and does not have everything yet
  keep(3);
  pass();
  EXPECT_FALSE(heir->done());

  tell(5, 3, true);
  pass();

  EXPECT_TRUE(heir->done());
}

// 4 stays, and had said what it had before it had the rest.
TEST_F(Inherits, FromOneThatStaysOnceItHasTheRest) {
  tell(4, 1);
  fx.clear();
  pass();
  const auto asked = [&](std::uint8_t who) {
    return std::ranges::any_of(fx.sends(), [&](const Send& send) { return send.link == LinkId{who}; });
  };
  EXPECT_TRUE(asked(4));

  tell(4, 3, true);
  keep(3);
  pass();

  EXPECT_TRUE(heir->done());
}

// Planted fault 417 has it do so at once.
TEST_F(Inherits, AfterItsDiskWasLostFromAllThatMayHaveAcknowledgedWithIt) {
  begin(present, CopyState::lost);
  tell(4, 3, true);
  keep(3);
  pass();
  EXPECT_FALSE(heir->done()) << "5 may have what was on this disk and not on that of 4";

  tell(5, 4, true);
  pass();
  EXPECT_FALSE(heir->done()) << "it has";

  keep(4);
  pass();
  EXPECT_TRUE(heir->done());
}

TEST_F(Inherits, NoWaitReplacesAWitness) {
  begin(present, CopyState::lost);
  tell(4, 3, true);
  keep(3);
  now += std::chrono::days{365};
  pass();
  EXPECT_FALSE(heir->done()) << "5 may have the only copy of an acknowledged event";
}

TEST_F(Inherits, ALostMajorityNeedsARecoveryOnDiskOnly) {
  for (const bool disk : {true, false}) {
    on_disk = disk;
    begin(present, CopyState::lost);
    tell(4, 0, true);
    tell(5, 0, false, true);
    pass();
    EXPECT_EQ(heir->done(), !disk);
    EXPECT_EQ(heir->needs_recovery(), disk);
  }
}

TEST_F(Inherits, AFormerCopyIsNeededUntilTheFrontiersCoverIt) {
  keep(4);
  Coverage coverage{holder.kept(), present};
  const auto& missing = coverage.replicas().at(peer(4)).missing;
  coverage.on_frontiers(peer(4), std::array{StreamSpan{peer(9), Incarnation{1}, {}, Seq{2}}}, true);
  ASSERT_EQ(missing.size(), 1U);
  EXPECT_EQ(missing.begin()->second.events, (SeqRange{Seq{3}, Seq{4}}));
  coverage.on_frontiers(peer(4), std::array{StreamSpan{peer(9), Incarnation{1}, {}, Seq{4}}}, true);
  EXPECT_TRUE(missing.empty());
  EXPECT_FALSE(coverage.replicas().at(peer(5)).missing.empty());
}

TEST_F(Inherits, NothingFromOneThatHasLostItsDisk) {
  tell(2, 3);
  tell(3, 0, false, true);
  keep(3);
  pass();
  EXPECT_FALSE(heir->done()) << "3 had what 4 has and 2 has not";

  tell(4, 3);
  pass();

  EXPECT_TRUE(heir->done());
}

}  // namespace
}  // namespace boato
