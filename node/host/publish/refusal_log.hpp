// SPDX-License-Identifier: Apache-2.0
// Refused publishes on their way to the audit topic. Any thread. It takes 256 refusals at once and 100 a
// second after that, and counts the rest.
#pragma once

#include <boato/result.hpp>

#include "node/loop/inbox.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

class RefusalLog {
 public:
  struct Refusal {
    std::string topic;
    Error error;
  };
  struct Taken {
    std::vector<Refusal> refusals;
    std::uint64_t suppressed = 0;
  };

  explicit RefusalLog(Inbox& inbox) : inbox_{inbox} {}

  // Ignores would_block and closed, which say nothing about the event.
  void add(std::string_view topic, const Error& error);
  // Waits until the refusals are published or discarded.
  void wait_idle(Duration within);

  // --- loop thread
  [[nodiscard]] bool busy() const { return busy_.load(std::memory_order_relaxed); }
  // The count of suppressed refusals is returned at most ten times a second.
  [[nodiscard]] Taken take();
  // Everything that was taken is published or discarded.
  void finish();

 private:
  using Clock = std::chrono::steady_clock;

  Inbox& inbox_;
  std::atomic<bool> busy_{false};
  std::mutex mutex_;
  std::condition_variable idle_;
  Taken waiting_;                // guarded by mutex_, as all below
  Clock::time_point paid_to_{};  // a token bucket, as the time at which it is full again
  Clock::time_point counted_at_{};
};

}  // namespace boato
