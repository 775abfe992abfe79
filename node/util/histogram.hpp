// SPDX-License-Identifier: Apache-2.0
// A histogram of durations, with the buckets that all of boato's histograms have.
#pragma once

#include <boato/types.hpp>

#include <algorithm>
#include <array>
#include <cstdint>

namespace boato {

struct Histogram {
  static constexpr std::array<std::int64_t, 16> bounds_us{
      100,    250,     500,     1000,    2500,      5000,      10'000,    25'000,
      50'000, 100'000, 250'000, 500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000};
  std::array<std::uint64_t, bounds_us.size() + 1> counts{};  // not cumulative; the last one has no bound
  double sum_seconds = 0;

  // A negative duration, which unequal clocks can give, counts as 0.
  void add(Duration duration, std::uint64_t times = 1) {
    const std::int64_t us = std::max<std::int64_t>(duration.count(), 0);
    counts.at(static_cast<std::size_t>(std::ranges::lower_bound(bounds_us, us) - bounds_us.begin())) += times;
    sum_seconds += static_cast<double>(us) * static_cast<double>(times) / 1e6;
  }
};

}  // namespace boato
