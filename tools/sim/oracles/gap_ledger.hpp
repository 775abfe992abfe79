// SPDX-License-Identifier: Apache-2.0
// Records the gaps that one subscription has reported, so that the oracle can tell whether a missed event was
// reported, and when.
#pragma once

#include "overlay/base/strong.hpp"

#include <algorithm>
#include <cstdint>
#include <vector>

namespace boato::sim {

class GapLedger {
 public:
  struct Event {
    std::uint32_t stream = 0;
    std::uint64_t seq = 0;
    Time published{};
    std::uint64_t number = 0;  // Its place in a total order; 0: the oracle does not know it.
  };
  static constexpr std::uint32_t unnamed_stream = ~std::uint32_t{0};

  void add_events(Time now, std::uint32_t stream, std::uint64_t first, std::uint64_t last) {
    gaps_.push_back({Kind::events, now, {}, stream, first, last});
  }
  void add_numbers(Time now, std::uint64_t first, std::uint64_t last) {
    gaps_.push_back({Kind::numbers, now, {}, 0, first, last});
  }
  void add_period(Time now, Time since) { gaps_.push_back({Kind::period, now, since}); }

  // When the last gap that covers the event was reported. `never`: none covers it.
  [[nodiscard]] Time reported_at(const Event& event) const {
    const auto gap =
        std::find_if(gaps_.rbegin(), gaps_.rend(), [&](const Gap& each) { return each.covers(event); });
    if (gap == gaps_.rend()) return never;
    // Periods that overlap are one gap, which lasts until the subscriber gives up.
    Time at = gap->at;
    for (auto later = gap.base(); gap->kind == Kind::period && later != gaps_.end(); ++later)
      if (later->kind == Kind::period && later->since <= at) at = later->at;
    return at;
  }

 private:
  enum class Kind : std::uint8_t { events, numbers, period };
  struct Gap {
    Kind kind{};
    Time at{}, since{};
    std::uint32_t stream = 0;
    std::uint64_t first = 0, last = 0;

    [[nodiscard]] bool covers(const Event& event) const {
      if (event.published > at) return false;
      if (kind == Kind::period) return since <= event.published;
      if (kind == Kind::numbers) return event.number == 0 || (first <= event.number && event.number <= last);
      return (stream == event.stream || stream == unnamed_stream) && first <= event.seq && event.seq <= last;
    }
  };

  std::vector<Gap> gaps_;
};

}  // namespace boato::sim
