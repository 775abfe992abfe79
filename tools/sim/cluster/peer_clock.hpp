// SPDX-License-Identifier: Apache-2.0
// The monotonic clock and the wall clock of one peer. Both derive from the world's time.
#pragma once

#include "tools/sim/engine/scheduler.hpp"

#include <cstdint>

namespace boato::sim {

class PeerClock {
 public:
  explicit PeerClock(const Scheduler& scheduler) : scheduler_{scheduler} {}

  [[nodiscard]] Time now() const {
    const std::int64_t passed = (scheduler_.now() - since_).count();
    return base_ + Duration{passed + passed / million * ppm_ + passed % million * ppm_ / million};
  }
  [[nodiscard]] std::uint64_t wall_us() const {
    return epoch_us +
           static_cast<std::uint64_t>((scheduler_.now().time_since_epoch() + wall_offset_).count());
  }
  // The world's time at which this clock has reached `local`.
  [[nodiscard]] Time to_world(Time local) const {
    if (local == never) return never;
    const Time world = scheduler_.now(), here = now();
    if (local <= here) return world;
    const std::int64_t wait = (local - here).count(), rate = million + ppm_;
    if (ppm_ == 0) return wait > (never - world).count() ? never : world + Duration{wait};
    // One microsecond rounds the result up, and another covers the rounding in now().
    return world + Duration{wait / rate * million + wait % rate * million / rate + 2};
  }

  void set(Time local) {
    base_ = local;
    since_ = scheduler_.now();
  }
  // From now on the monotonic clock runs `ppm` faster, and the wall clock is off by `wall_offset`.
  void skew(Duration wall_offset, std::int64_t ppm) {
    set(now());
    ppm_ = ppm;
    wall_offset_ = wall_offset;
  }
  // The wall clock shows this time since 1970, as after a boot without a battery.
  void reset_wall(Duration since_1970) {
    wall_offset_ =
        since_1970 - Duration{static_cast<std::int64_t>(epoch_us)} - scheduler_.now().time_since_epoch();
  }

 private:
  static constexpr std::int64_t million = 1'000'000;
  static constexpr std::uint64_t epoch_us = 1'767'225'600'000'000;  // The world begins on 2026-01-01.

  const Scheduler& scheduler_;
  Time base_{}, since_{};  // The clock read base_ at the world's time since_.
  std::int64_t ppm_ = 0;
  Duration wall_offset_{0};
};

}  // namespace boato::sim
