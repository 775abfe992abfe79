// SPDX-License-Identifier: Apache-2.0
// A token bucket, kept as one point in time (the generic cell rate algorithm).
#pragma once

#include "overlay/base/strong.hpp"

#include <algorithm>

namespace boato {

class RateLimit {
 public:
  // `burst` is the cost that may be spent at once after a pause.
  explicit RateLimit(Duration burst) : burst_{burst} {}

  [[nodiscard]] Time open_at() const { return paid_until_; }
  [[nodiscard]] bool open(Time now) const { return paid_until_ <= now; }
  void charge(Time now, Duration cost) { paid_until_ = std::max(paid_until_, now - burst_) + cost; }
  void refund(Duration cost) { paid_until_ -= cost; }
  [[nodiscard]] bool take(Time now, Duration cost) {
    if (!open(now)) return false;
    charge(now, cost);
    return true;
  }

 private:
  Duration burst_;
  Time paid_until_ = Time::min();
};

}  // namespace boato
