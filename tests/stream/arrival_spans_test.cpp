// SPDX-License-Identifier: Apache-2.0
#include "overlay/stream/arrival_spans.hpp"

#include <gtest/gtest.h>

#include <chrono>

namespace boato {
namespace {

Time second_of_arrival(std::uint64_t second) { return Time{std::chrono::seconds{second}}; }

ArrivalSpans arrivals_every(std::uint64_t period, std::uint64_t events) {
  ArrivalSpans spans;
  for (std::uint64_t n = 1; n <= events; ++n)
    spans.add({Seq{n}, Seq{n}, second_of_arrival(n * period), second_of_arrival(n * period)});
  return spans;
}

TEST(ArrivalSpans, DateEachEventOfASparseStreamExactly) {
  const ArrivalSpans spans = arrivals_every(20, 100);

  ASSERT_EQ(spans.all().size(), 100U);
  for (const ArrivalSpan& span : spans.all()) EXPECT_EQ(span.from, span.to);
}

TEST(ArrivalSpans, CoverADayWithBoundedMemoryAndAPrecisionThatFollowsTheAge) {
  constexpr std::uint64_t day = 86'400;
  const ArrivalSpans spans = arrivals_every(1, day);

  EXPECT_EQ(spans.all().size(), ArrivalSpans::spans_max);
  Seq expected{1};
  for (const ArrivalSpan& span : spans.all()) {
    EXPECT_EQ(span.first, expected);
    EXPECT_EQ(span.from, second_of_arrival(span.first.raw()));
    EXPECT_EQ(span.to, second_of_arrival(span.last.raw()));
    EXPECT_LE(span.to - span.from, (second_of_arrival(day + 60) - span.to) / 8);
    expected = next(span.last);
  }
  EXPECT_EQ(expected, Seq{day + 1});
}

}  // namespace
}  // namespace boato
