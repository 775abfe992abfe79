// SPDX-License-Identifier: Apache-2.0
// Keeps this peer's own events within the limits for one publisher, so that no receiver has to drop them.
// It allows a burst of one second. Any thread.
#pragma once

#include "overlay/base/strong.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>

namespace boato {

class PublishPace {
 public:
  PublishPace(std::uint64_t events_per_s, std::uint64_t bytes_per_s)
      : events_per_s_{static_cast<double>(events_per_s)}, bytes_per_s_{static_cast<double>(bytes_per_s)} {}

  // Returns the time until it is the turn of these events. Empty: that would be longer than `within`.
  [[nodiscard]] std::optional<Duration> reserve(Time time, std::size_t events, std::size_t size,
                                                Duration within) {
    const std::chrono::duration<double> cost{
        std::max(static_cast<double>(events) / events_per_s_, static_cast<double>(size) / bytes_per_s_)};
    const Nanoseconds now = time.time_since_epoch();
    const std::lock_guard lock{mutex_};
    const Nanoseconds turn = std::max(next_turn_, now - std::chrono::seconds{1});
    const Duration delay = std::chrono::ceil<Duration>(std::max(turn - now, Nanoseconds{0}));
    if (delay > within) return std::nullopt;
    next_turn_ = turn + std::chrono::duration_cast<Nanoseconds>(cost);
    return delay;
  }

 private:
  using Nanoseconds = std::chrono::nanoseconds;  // An event can cost less than a microsecond.

  const double events_per_s_, bytes_per_s_;
  std::mutex mutex_;
  Nanoseconds next_turn_ = Nanoseconds::min();  // guarded by mutex_
};

}  // namespace boato
