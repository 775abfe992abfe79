// SPDX-License-Identifier: Apache-2.0
// Keeps this peer's own events within the limits for one publisher, so that no receiver has to drop them.
// It allows a burst of one second. Any thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>
#include <thread>

namespace boato {

class PublishPace {
 public:
  using Clock = std::chrono::steady_clock;

  PublishPace(std::uint64_t events_per_s, std::uint64_t bytes_per_s)
      : events_per_s_{static_cast<double>(events_per_s)}, bytes_per_s_{static_cast<double>(bytes_per_s)} {}

  // Waits until it is the turn of these events. False: that would take longer than `within`.
  [[nodiscard]] bool wait(std::size_t events, std::size_t size, Clock::duration within) {
    const auto delay = reserve(events, size, within);
    if (delay) std::this_thread::sleep_for(*delay);
    return delay.has_value();
  }
  // The same without waiting. The result is the time until their turn.
  [[nodiscard]] std::optional<Clock::duration> reserve(std::size_t events, std::size_t size,
                                                       Clock::duration within) {
    const std::chrono::duration<double> cost{
        std::max(static_cast<double>(events) / events_per_s_, static_cast<double>(size) / bytes_per_s_)};
    const Clock::time_point now = Clock::now();
    const std::lock_guard lock{mutex_};
    const Clock::time_point turn = std::max(next_turn_, now - std::chrono::seconds{1});
    if (turn - now > within) return std::nullopt;
    next_turn_ = turn + std::chrono::duration_cast<Clock::duration>(cost);
    return std::max(turn - now, Clock::duration{0});
  }

 private:
  const double events_per_s_, bytes_per_s_;
  std::mutex mutex_;
  Clock::time_point next_turn_ = Clock::now() - std::chrono::seconds{1};  // guarded by mutex_
};

}  // namespace boato
