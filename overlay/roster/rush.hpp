// SPDX-License-Identifier: Apache-2.0
// Whether news of members comes in a rush: a join storm, a mass death, interests that change all the time. A
// leaky bucket, kept as the moment when it is empty: more than 20 statements at once or a second are a rush,
// and it is over two seconds after the last one at the latest.
#pragma once

#include "overlay/base/strong.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace boato {

class Rush {
 public:
  void on_news(Time now, std::size_t statements) {
    empty_at_ = std::min(std::max(empty_at_, now) + static_cast<std::int64_t>(statements) * each, now + full);
  }
  [[nodiscard]] Time until() const { return empty_at_ - usual; }

 private:
  static constexpr Duration each = std::chrono::milliseconds{50};
  static constexpr Duration usual = std::chrono::seconds{1}, full = std::chrono::seconds{3};
  Time empty_at_{};
};

}  // namespace boato
