// SPDX-License-Identifier: Apache-2.0
// The recent traffic of one link, for the topology tools. No rule of the protocol depends on it.
#pragma once

#include "overlay/base/rate_meter.hpp"

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace boato {

class LinkLoad {
 public:
  // The link seals bytes without knowing the time. They count at the last time that it was given.
  void set_time(Time now) { now_ = std::max(now_, now); }
  void on_sent(std::size_t wire_bytes) { sent_.add(now_, wire_bytes); }
  void on_received(std::size_t wire_bytes) { received_.add(now_, wire_bytes); }
  // A frame, or a part of one, in either direction.
  void on_frame(TopicTag topic, std::size_t bytes);

  [[nodiscard]] double sent_per_second(Time now) const { return sent_.per_second(now); }
  [[nodiscard]] double received_per_second(Time now) const { return received_.per_second(now); }
  // Bytes per second, the highest first.
  [[nodiscard]] std::vector<std::pair<TopicTag, double>> busiest_topics(Time now) const;

 private:
  // The slots follow the Space-Saving algorithm: a new topic replaces the lightest one and inherits its
  // weight. A topic with more than an eighth of the bytes therefore keeps its slot.
  static constexpr std::size_t slots_max = 8;
  struct Slot {
    TopicTag topic;
    std::uint64_t weight = 0;
    RateMeter bytes{};
  };

  Time now_{}, aged_at_{};
  RateMeter sent_, received_;
  std::vector<Slot> slots_;
};

}  // namespace boato
