// SPDX-License-Identifier: Apache-2.0
// Decides when the host does its periodic work. A wake-up costs more than that work, so a calm host does it
// once a second, and if possible in a turn that something else has caused.
#pragma once

#include "overlay/base/strong.hpp"

#include <algorithm>
#include <chrono>

namespace boato {

class TickPace {
 public:
  static constexpr Duration brisk_interval = std::chrono::milliseconds{100};
  static constexpr Duration calm_interval = std::chrono::seconds{1};
  static constexpr Duration brisk_for = std::chrono::seconds{1};

  // Something needs frequent ticks. They begin within brisk_interval, and go on for brisk_for.
  void stir(Time now) {
    if (now >= brisk_until_) due_ = std::min(due_, now + brisk_interval);
    brisk_until_ = now + brisk_for;
  }
  void on_tick(Time now) { due_ = now + (now < brisk_until_ ? brisk_interval : calm_interval); }

  [[nodiscard]] bool is_due(Time now) const {
    return now >= (now < brisk_until_ ? due_ : due_ - calm_interval / 2);
  }
  [[nodiscard]] Time next_deadline() const { return due_; }

 private:
  Time due_{}, brisk_until_{};
};

}  // namespace boato
