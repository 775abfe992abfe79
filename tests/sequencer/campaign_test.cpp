// SPDX-License-Identifier: Apache-2.0
// Worlds of random faults. More of them: BOATO_SEEDS=9000 BOATO_FROM=1 BOATO_STEPS=4000 boato_test_sequencer
// --gtest_filter='Campaign.*'. One of them, step by step:
// BOATO_SEEDS=1 BOATO_FROM=its number BOATO_TRACE=1.
#include "tests/sequencer/campaign.hpp"

#include "overlay/base/mutant.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <iostream>

namespace boato::lab {
namespace {

std::uint64_t wish(const char* name, std::uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text ? std::strtoull(text, nullptr, 10) : otherwise;
}

TEST(Campaign, EverySeedHoldsAllInvariantsAndSettles) {
  const std::uint64_t from = wish("BOATO_FROM", 1), seeds = wish("BOATO_SEEDS", 150);
  const std::uint64_t steps = wish("BOATO_STEPS", 2000);
#ifdef BOATO_MUTANTS
  planted_mutant = static_cast<int>(wish("BOATO_PLANT", 0));
#endif
  std::uint64_t failed = 0, numbers = 0, taken = 0;
  for (std::uint64_t seed = from; seed < from + seeds; ++seed) {
    const Played played = play(seed, steps);
    numbers += played.numbers;
    taken += played.steps;
    if (played.violation.empty()) continue;
    if (++failed <= 10) ADD_FAILURE() << "BOATO_FROM=" << seed << ": " << played.violation;
  }
  std::cout << seeds << " worlds, " << taken << " steps, " << numbers << " numbers, " << failed
            << " failed\n";
}

// Voter 3 has 449 entries of an epoch that is over, the new holder 447, and nothing more is published.
TEST(FoundByTheCampaign, ALongerLogOfAnOlderEpochIsMended) {
  EXPECT_EQ(play(3000389423, 10000).violation, "");
}

}  // namespace
}  // namespace boato::lab
