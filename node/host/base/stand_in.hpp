// SPDX-License-Identifier: Apache-2.0
// A thread that takes over a job while its usual thread is away for too long. Leaving and returning cost no
// system call, because the stand-in looks for itself. It sleeps once nobody has left for a while.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>

namespace boato {

class StandIn {
 public:
  // `step` is called again and again during a long absence. It must not block for more than a moment.
  explicit StandIn(std::function<void()> step) : step_{std::move(step)}, thread_{[this] { run(); }} {}
  ~StandIn();
  StandIn(const StandIn&) = delete;
  StandIn& operator=(const StandIn&) = delete;

  void leave();
  void come_back() { ++moves_; }

 private:
  void run();

  const std::function<void()> step_;
  std::atomic<std::uint64_t> moves_{0};  // odd during an absence
  std::atomic<bool> asleep_{false};
  std::mutex mutex_;
  std::condition_variable woken_;
  bool stopping_ = false;  // guarded by mutex_
  std::thread thread_;
};

}  // namespace boato
