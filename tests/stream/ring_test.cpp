// SPDX-License-Identifier: Apache-2.0
#include "overlay/base/ring.hpp"

#include "overlay/base/block_ring.hpp"
#include "overlay/base/rng.hpp"

#include <gtest/gtest.h>

#include <deque>

namespace boato {
namespace {

TEST(Ring, AgreesWithADeque) {
  Rng rng{3};
  for (int round = 0; round < 50; ++round) {
    Ring<int> ring;
    std::deque<int> oracle;
    for (int step = 0; step < 400; ++step) {
      const auto place = static_cast<std::size_t>(rng.below(oracle.size() + 1));
      switch (rng.below(oracle.size() < 60 ? 4 : 6)) {
        case 0:
        case 1:
          ring.push_back(step);
          oracle.push_back(step);
          break;
        case 2:
          ring.insert(place, step);
          oracle.insert(oracle.begin() + static_cast<std::ptrdiff_t>(place), step);
          break;
        default:
          if (place >= oracle.size()) break;
          if (place % 3 == 0) {
            ring.pop_front();
            oracle.pop_front();
          } else {
            ring.erase(place);
            oracle.erase(oracle.begin() + static_cast<std::ptrdiff_t>(place));
          }
      }
      ASSERT_EQ(ring.size(), oracle.size());
      for (std::size_t i = 0; i < oracle.size(); ++i) ASSERT_EQ(ring[i], oracle[i]);
    }
  }
}

TEST(Ring, AppendsAndCopiesRunsAcrossItsEnd) {
  Rng rng{4};
  Ring<int> ring;
  std::vector<int> oracle, run;
  for (int next = 0; next < 20'000;) {
    run.resize(rng.below(40));
    for (int& item : run) item = next++;
    ring.append(run);
    oracle.insert(oracle.end(), run.begin(), run.end());
    const std::size_t dropped = rng.below(oracle.size() + 1);
    run.resize(oracle.size() - dropped);
    ring.copy(dropped, run);
    ring.drop_front(dropped);
    oracle.erase(oracle.begin(), oracle.begin() + static_cast<std::ptrdiff_t>(dropped));
    ASSERT_EQ(run, oracle);
  }
}

TEST(BlockRing, KeepsItsOrderAndMovesNoItem) {
  BlockRing<std::size_t> ring;
  ring.push_back(0);
  for (std::size_t oldest = 0; oldest < 200; ++oldest) {
    const std::size_t* front = &ring.front();
    for (int i = 0; i < 2; ++i) ring.push_back(oldest + ring.size());
    ASSERT_EQ(front, &ring.front());
    for (std::size_t i = 0; i < ring.size(); ++i) ASSERT_EQ(ring[i], oldest + i);
    ring.pop_front();
  }
}

}  // namespace
}  // namespace boato
