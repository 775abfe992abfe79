// SPDX-License-Identifier: Apache-2.0
// The power goes in the middle of anything: what was acknowledged is there afterwards.
#include "tests/store/model.hpp"
#include "tests/store/seeds.hpp"

namespace boato {
namespace {

// Opens it again after a cut. An honest disk never makes a store look behind its mark.
void reopen(Lab& lab, Model& model) {
  lab.store.reset();
  lab.disk.heal();
  lab.start();
  if (::testing::Test::HasFatalFailure()) return;
  LogReader reader = lab.reader();
  model.judge(read_all(reader));
  if (::testing::Test::HasFatalFailure()) return;
  model.judge_meta(reader);
}

void play(std::uint64_t seed) {
  Lab lab;
  Model model{seed};
  Rng dice{seed * 31};
  // Also while it is made.
  if (dice.chance(0.3)) {
    lab.disk.cut_after(dice.below(40), dice.fork("birth"));
    static_cast<void>(lab.open());
    lab.store.reset();
    lab.disk.heal();
  }
  lab.start();
  for (int round = 0; round < 8 && !::testing::Test::HasFatalFailure(); ++round) {
    const std::uint64_t commits = dice.below(12);
    for (std::uint64_t i = 0; i < commits; ++i) {
      ASSERT_TRUE(model.work(lab)) << lab.store->why();
      if (dice.chance(0.2)) {
        ASSERT_TRUE(lab.store->idle());
      }
      if (dice.chance(0.1)) {
        ASSERT_TRUE(lab.store->checkpoint());
      }
    }
    switch (dice.below(4)) {
      case 0: lab.disk.cut(dice); break;  // between commits
      case 1: break;                      // closed in order
      default:
        lab.disk.cut_after(dice.below(30), dice.fork("cut"));
        for (int i = 0; i < 40 && model.work(lab) && lab.store->idle(); ++i)
          if (dice.chance(0.3) && !lab.store->checkpoint()) break;
    }
    reopen(lab, model);
  }
}

// The mark is not synced with each commit. A later record shows the damage instead.
TEST(PowerCut, DamageToAnyCommitButTheLastIsNoticedWithoutTheMark) {
  for (std::uint64_t damaged = 1; damaged < 6; ++damaged) {
    Lab lab;
    lab.start();
    ASSERT_TRUE(lab.store->checkpoint());
    for (std::uint64_t i = 1; i <= 6; ++i) ASSERT_TRUE(lab.log(lab.append({1, i, 1})));
    lab.lose_unsynced_database();
    lab.disk.remove(lab.file("events.mark"));
    ASSERT_TRUE(MarkFile(lab.file("events.mark"), lab.disk.vfs()).write({1, 1, 0}));
    const std::string segment = lab.segments().back();
    std::uint64_t at = 0;
    while (!lab.disk.holds(segment, at, content(1, damaged, 1))) ASSERT_LT(++at, lab.disk.size(segment));
    lab.disk.flip(segment, 8 * at);

    const auto opened = lab.open();
    ASSERT_FALSE(opened) << damaged;
    EXPECT_THAT(opened.error().detail, ::testing::HasSubstr("is damaged in its write-ahead log"));
  }
}

TEST(PowerCut, AnIdleStoreHasSyncedItsMark) {
  Lab lab;
  Model model{1};
  lab.start();
  for (int i = 0; i < 8; ++i) ASSERT_TRUE(model.work(lab));
  const std::uint64_t commits = lab.store->book().store.commits;
  lab.crash();
  EXPECT_GE(MarkFile(lab.file("events.mark"), lab.disk.vfs()).read().value_or(MarkSlot{}).commit, commits);
}

TEST(PowerCut, WhatWasAcknowledgedIsThereAndNothingIsWrongOrTwice) { for_seeds(60, play); }

}  // namespace
}  // namespace boato
