// SPDX-License-Identifier: Apache-2.0
// Finds the topics whose records change in quick succession, as they do when many peers join at once.
#pragma once

#include "overlay/base/strong.hpp"

#include <algorithm>
#include <map>

namespace boato {

class ChangeRates {
 public:
  void note(Time now, TopicTag topic) {
    Time& until = calm_at_[topic];
    until = std::clamp(until, now, now + (burst_ + 1) * cost_) + cost_;
  }
  [[nodiscard]] bool is_busy(Time now, TopicTag topic) const {
    const auto at = calm_at_.find(topic);
    return at != calm_at_.end() && at->second > now + burst_ * cost_;
  }
  void forget_calm(Time now) {
    std::erase_if(calm_at_, [&](const auto& entry) { return entry.second <= now; });
  }

 private:
  static constexpr Duration cost_ = std::chrono::seconds{2};
  static constexpr int burst_ = 12;

  std::map<TopicTag, Time> calm_at_;  // a leaky bucket each
};

}  // namespace boato
