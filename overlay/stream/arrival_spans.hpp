// SPDX-License-Identifier: Apache-2.0
// Remembers roughly when the events of one stream have arrived, after their batches have left the cache.
// A replica needs that to tell which events are older than a subscription that has waited for long.
//
// Invariants: each added batch lies within the numbers and the times of one span. There are at most
// `spans_max` spans, and a span grows only with its age, so the times keep their relative precision.
#pragma once

#include "overlay/base/strong.hpp"

#include <cstddef>
#include <span>
#include <vector>

namespace boato {

struct ArrivalSpan {
  Seq first, last;
  Time from, to;
};

class ArrivalSpans {
 public:
  static constexpr std::size_t spans_max = 128;

  // Batches come roughly in the order of their arrival.
  void add(const ArrivalSpan& batch);
  [[nodiscard]] std::span<const ArrivalSpan> all() const { return spans_; }

 private:
  void merge_closest_pair();

  std::vector<ArrivalSpan> spans_;
};

}  // namespace boato
