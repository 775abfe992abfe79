// SPDX-License-Identifier: Apache-2.0
// Extends the leases that the application holds, after each third of their time. Loop thread only.
#pragma once

#include "overlay/queue/operations.hpp"

#include <algorithm>
#include <atomic>
#include <deque>
#include <memory>

namespace boato {

class LeaseRenewer {
 public:
  // Any thread clears it to end the extensions.
  using Flag = std::shared_ptr<std::atomic<bool>>;

  explicit LeaseRenewer(Duration lease)
      : interval_{std::max<Duration>(lease / 3, std::chrono::milliseconds{1})} {}

  [[nodiscard]] Flag add(Time now, queue::LeaseId lease) {
    if (held_.size() >= prune_at_) {
      std::erase_if(held_, [](const Held& held) { return !*held.wanted; });
      prune_at_ = 2 * held_.size() + 1024;
    }
    held_.push_back({now + interval_, lease, std::make_shared<std::atomic<bool>>(true)});
    return held_.back().wanted;
  }

  // Calls extend(lease, flag) for those that are due. Returns when the next one is.
  template <class Extend>
  [[nodiscard]] Time run(Time now, const Extend& extend) {
    for (; !held_.empty(); held_.pop_front()) {
      const Held& oldest = held_.front();
      if (!*oldest.wanted) continue;
      if (oldest.due > now) return oldest.due;
      extend(oldest.lease, oldest.wanted);
      held_.push_back({now + interval_, oldest.lease, oldest.wanted});
    }
    return never;
  }

 private:
  struct Held {
    Time due;
    queue::LeaseId lease = 0;
    Flag wanted;
  };

  const Duration interval_;
  std::deque<Held> held_;  // by due time
  std::size_t prune_at_ = 0;
};

}  // namespace boato
