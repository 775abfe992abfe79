// SPDX-License-Identifier: Apache-2.0
// Counts what each publisher sends in windows of two seconds.
#pragma once

#include "overlay/access/access_table.hpp"

#include <algorithm>
#include <vector>

namespace boato {

class PublisherRates {
 public:
  explicit PublisherRates(const AccessConfig& config) : config_{config} {}

  // False: the publisher has used up this window, and the batch is not counted.
  [[nodiscard]] bool admit(Time now, const PeerId& publisher, std::uint64_t events, std::uint64_t size) {
    if (now >= window_end_) {
      window_end_ = now + std::chrono::seconds{window_seconds};
      used_.clear();
    }
    auto at = std::ranges::lower_bound(used_, publisher, {}, &Used::publisher);
    if (at == used_.end() || at->publisher != publisher) at = used_.insert(at, {publisher});
    if (at->events >= tolerance * window_seconds * config_.publisher_events_per_s ||
        at->bytes >= tolerance * window_seconds * config_.publisher_bytes_per_s)
      return false;
    at->events += events;
    at->bytes += size;
    return true;
  }

 private:
  static constexpr std::uint64_t window_seconds = 2, tolerance = 2;
  struct Used {
    PeerId publisher;
    std::uint64_t events = 0, bytes = 0;
  };

  const AccessConfig& config_;
  std::vector<Used> used_;  // sorted
  Time window_end_{};
};

}  // namespace boato
