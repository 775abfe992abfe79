// SPDX-License-Identifier: Apache-2.0
// How long this peer keeps the record of each implicit topic. Leases travel as remaining durations, so no
// clocks are compared, and all peers release a record at about the same time.
#pragma once

#include "overlay/base/strong.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>

namespace boato {

class Leases {
 public:
  // Zero if the lease is over or unknown.
  [[nodiscard]] Duration remaining(Time now, TopicTag topic) const {
    const auto lease = ends_.find(topic);
    return lease == ends_.end() ? Duration{0} : std::max(lease->second - now, Duration{0});
  }
  [[nodiscard]] std::uint32_t remaining_ms(Time now, TopicTag topic) const {
    return static_cast<std::uint32_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(remaining(now, topic)).count());
  }
  void grant(Time now, TopicTag topic, Duration length) { ends_[topic] = now + length; }
  void forget(TopicTag topic) { ends_.erase(topic); }

 private:
  std::map<TopicTag, Time> ends_;
};

}  // namespace boato
