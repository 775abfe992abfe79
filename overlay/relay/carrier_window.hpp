// SPDX-License-Identifier: Apache-2.0
// Limits the unacknowledged bytes of all circuits on one carrier. The pings and handshakes of relayed links
// wait behind those bytes, so the window shrinks when acknowledgements come late.
#pragma once

#include "overlay/effects/link_table.hpp"

#include <algorithm>
#include <cstdint>

namespace boato {

class CarrierWindow {
 public:
  [[nodiscard]] std::uint64_t sent() const { return sent_; }

  [[nodiscard]] std::uint64_t room(const LinkInfo& link) const {
    // Circuits may queue as much as the link's other frames do, so that neither starves the other.
    const std::uint64_t others = link.backlog - std::min<std::uint64_t>(link.backlog, in_flight());
    const std::uint64_t limit = link.backlog > congested ? congested : window_max;
    const std::uint64_t window = std::min(std::max(window_, others), limit);
    const std::uint64_t least = acknowledged_ >= requested_ ? window_min : 0;  // no acknowledgement is due
    return std::max(window - std::min(window, in_flight()), least);
  }

  // True: the frame that carries these bytes must request an acknowledgement.
  [[nodiscard]] bool on_sent(Time now, std::uint64_t bytes, std::uint64_t backlog) {
    sent_ += bytes;
    filled_ = filled_ || 2 * in_flight() >= window_;
    // Each acknowledgement wakes both ends, so a free link with a large window requests fewer.
    const std::uint64_t interval =
        std::max(std::min(window_, congested) / 2, backlog > congested ? 0 : window_ / 4);
    if (sent_ - requested_ < interval) return false;
    requested_ = sent_;
    if (timed_since_ == never) {
      timed_ = sent_;
      timed_since_ = now;
    }
    return true;
  }

  // A late acknowledgement counts only while data is queued here, because the link's round trip may be
  // outdated.
  void on_acknowledged(Time now, std::uint64_t total, const LinkInfo& link) {
    acknowledged_ = std::clamp(total, acknowledged_, sent_);
    if (timed_since_ == never || acknowledged_ < timed_) return;
    const Duration took = now - timed_since_, target = link.rtt + queueing_target;
    const bool queued = link.backlog > 0;
    if (queued && took > 2 * target)
      window_ = std::max(
          window_ * 2 * static_cast<std::uint64_t>(target.count()) / static_cast<std::uint64_t>(took.count()),
          window_min);
    else if (filled_ && (!queued || took < target))
      window_ = std::min(2 * window_, window_max);
    timed_since_ = never;
    filled_ = false;
  }

 private:
  static constexpr std::uint64_t window_min = std::uint64_t{8} << 10, window_max = std::uint64_t{1} << 20;
  static constexpr std::uint64_t congested = std::uint64_t{128} << 10;  // a long queue, and the window then
  static constexpr Duration queueing_target = std::chrono::milliseconds{100};

  [[nodiscard]] std::uint64_t in_flight() const { return sent_ - acknowledged_; }

  std::uint64_t window_ = std::uint64_t{32} << 10;
  std::uint64_t sent_ = 0, requested_ = 0, acknowledged_ = 0;  // totals
  std::uint64_t timed_ = 0;                                    // the total whose acknowledgement is timed
  Time timed_since_ = never;
  bool filled_ = false;  // half of the window was in use since the last timed acknowledgement
};

}  // namespace boato
