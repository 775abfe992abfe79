// SPDX-License-Identifier: Apache-2.0
// Batches so large that their bytes, not round trips, make the time of a hop. Timers that go by round trips
// would take over children that are being served and pull what is on its way, and each such copy holds up the
// tree further. So they allow for the bytes as well, at a rate that slow links still have. On fast ones that
// costs time only where the tree has failed. Source of the word ahead: libp2p/specs#654.
#pragma once

#include "overlay/multicast/base/config.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace boato {

// What a member takes to hand a batch to all its children. Zero unless it is bulky.
[[nodiscard]] inline Duration time_to_hand_on(const MulticastConfig& config, std::uint64_t bytes) {
  if (bytes <= config.bulky_bytes) return Duration{0};
  const std::uint64_t all = std::min<std::uint64_t>(bytes, wire::payload_bytes_limit) * config.fan_out_large;
  return std::min(config.bulky_wait_max,
                  Duration{static_cast<Duration::rep>(all * 1'000'000 / config.slow_bytes_per_s)});
}

// The largest batch that a topic has had lately, here or at a neighbour: what is missing may be as large.
class Bulk {
 public:
  explicit Bulk(const MulticastConfig& config) : config_{config} {}

  void on_batch(Time now, std::uint64_t bytes) {
    const Duration hop = time_to_hand_on(config_, bytes);
    if (now < until_ && hop < hop_) return;
    hop_ = hop;
    until_ = now + config_.bulky_wait_max;
  }

  // How long it may take to reach the last of so many members.
  [[nodiscard]] Duration time_to_spread(Time now, std::size_t members) const {
    if (now >= until_) return Duration{0};
    Duration all = hop_;
    for (std::size_t left = members; left > config_.fan_out_large; left /= config_.fan_out_large) all += hop_;
    return std::min(all, config_.bulky_wait_max);
  }

 private:
  const MulticastConfig& config_;
  Duration hop_{0};
  Time until_{};
};

}  // namespace boato
