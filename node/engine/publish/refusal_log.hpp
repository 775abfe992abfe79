// SPDX-License-Identifier: Apache-2.0
// Refused publishes on their way to the audit topic. Any thread. It takes 256 refusals at once and 100 a
// second after that, and counts the rest.
#pragma once

#include <boato/result.hpp>

#include "node/engine/base/change_signal.hpp"
#include "node/engine/base/ports.hpp"

#include <atomic>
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

  RefusalLog(const ClockPort& clock, WakerPort& waker) : clock_{clock}, waker_{waker} {}

  // Ignores would_block and closed, which say nothing about the event.
  void add(std::string_view topic, const Error& error);
  // Some refusals are neither published nor discarded yet.
  [[nodiscard]] bool busy() const { return busy_; }
  [[nodiscard]] ChangeSignal& changes() { return idle_; }

  // --- loop thread
  // The count of suppressed refusals is returned at most ten times a second.
  [[nodiscard]] Taken take();
  // Everything that was taken is published or discarded.
  void finish();

 private:
  const ClockPort& clock_;
  WakerPort& waker_;
  std::atomic<bool> busy_{false};
  std::mutex mutex_;
  ChangeSignal idle_;
  Taken waiting_;   // guarded by mutex_, as all below
  Time paid_to_{};  // a token bucket, as the time at which it is full again
  Time counted_at_{};
};

}  // namespace boato
