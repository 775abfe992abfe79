// SPDX-License-Identifier: Apache-2.0
// Spreads periodic work that many topics want at the same time. Its cost then does not grow with their
// number.
#pragma once

#include "overlay/base/strong.hpp"

#include <algorithm>

namespace boato {

class Turns {
 public:
  // After a pause, `burst` turns come without delay.
  Turns(Duration every, int burst) : every_{every}, burst_{every * burst} {}

  // Reserves the first free turn from `wanted` on.
  [[nodiscard]] Time take(Time wanted) {
    next_ = std::max(next_, wanted) + every_;
    const Time turn = next_ - burst_;
    // Delayed turns come in groups, so that the peer does not wake up for each.
    return turn <= wanted ? wanted : turn + (16 * every_ - turn.time_since_epoch() % (16 * every_));
  }

 private:
  Duration every_, burst_;
  Time next_{};
};

}  // namespace boato
