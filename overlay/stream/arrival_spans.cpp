// SPDX-License-Identifier: Apache-2.0
#include "overlay/stream/arrival_spans.hpp"

#include "overlay/base/check.hpp"

#include <algorithm>
#include <chrono>
#include <limits>

namespace boato {
namespace {

constexpr Duration arrival_span_least = std::chrono::seconds{1};
// A batch is usually so old when it leaves the cache.
constexpr Duration newest_arrival_age = std::chrono::minutes{1};

ArrivalSpan joined_arrivals(const ArrivalSpan& a, const ArrivalSpan& b) {
  return {std::min(a.first, b.first), std::max(a.last, b.last), std::min(a.from, b.from),
          std::max(a.to, b.to)};
}

}  // namespace

void ArrivalSpans::add(const ArrivalSpan& batch) {
  if (!spans_.empty() && batch.to - spans_.back().from < arrival_span_least) {
    spans_.back() = joined_arrivals(spans_.back(), batch);
    return;
  }
  if (spans_.size() == spans_max) merge_closest_pair();
  spans_.push_back(batch);
  BOATO_CHECK(spans_.size() <= spans_max);
}

// The closest pair covers the shortest time in proportion to its age.
void ArrivalSpans::merge_closest_pair() {
  std::size_t closest = 0;
  double least = std::numeric_limits<double>::infinity();
  for (std::size_t i = 0; i + 1 < spans_.size(); ++i) {
    const ArrivalSpan pair = joined_arrivals(spans_[i], spans_[i + 1]);
    const Duration age = std::max(spans_.back().to - pair.to, Duration{0}) + newest_arrival_age;
    const double share =
        static_cast<double>((pair.to - pair.from).count()) / static_cast<double>(age.count());
    if (share >= least) continue;
    least = share;
    closest = i;
  }
  spans_[closest] = joined_arrivals(spans_[closest], spans_[closest + 1]);
  spans_.erase(spans_.begin() + static_cast<std::ptrdiff_t>(closest) + 1);
}

}  // namespace boato
