// SPDX-License-Identifier: Apache-2.0
// Measures an amount per second over the last 5 to 10 s. It needs no timer, so an idle meter costs nothing.
#pragma once

#include "overlay/base/strong.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace boato {

class RateMeter {
 public:
  static constexpr Duration window = std::chrono::seconds{5};

  // A period ends with the first addition after `window`, so rare additions make it longer.
  void add(Time now, std::uint64_t amount) {
    if (additions_ > 0 && now - began_ >= window) {
      earlier_amount_ = amount_;
      earlier_length_ = now - began_;
      amount_ = additions_ = 0;
    }
    if (additions_++ == 0) began_ = now;
    amount_ += amount;
  }

  [[nodiscard]] double per_second(Time now) const {
    const Duration age = now - began_;
    const bool is_steady = additions_ >= steady_additions_least;
    if (additions_ == 0 || (is_steady && age >= 2 * window)) return 0;  // The flow has stopped.
    // A long pause says nothing about the steady flow that follows it.
    if (age >= window || (is_steady && earlier_length_ >= 2 * window))
      return rate(amount_, is_steady ? age : std::max(age, earlier_length_));
    return rate(earlier_amount_ + amount_, earlier_length_ + age);
  }

 private:
  static constexpr std::uint64_t steady_additions_least = 3;

  [[nodiscard]] static double rate(std::uint64_t amount, Duration length) {
    return static_cast<double>(amount) / std::max(std::chrono::duration<double>{length}.count(), 1.0);
  }

  Time began_{};
  Duration earlier_length_{};
  std::uint64_t amount_ = 0, earlier_amount_ = 0, additions_ = 0;
};

}  // namespace boato
