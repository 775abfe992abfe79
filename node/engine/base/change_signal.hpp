// SPDX-License-Identifier: Apache-2.0
// Announces that shared state has changed. The engine only announces. A thread of the application sleeps
// until the next change with node/host/base/waits.hpp. It costs one atomic load while nobody waits. Any
// thread.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <mutex>

namespace boato {

class ChangeSignal {
 public:
  // Call it after the change.
  void notify() {
    if (waiters_.load() == 0) return;
    const std::lock_guard lock{mutex_};
    ++changes_;
    changed_.notify_all();
  }

 private:
  friend class ChangeWait;

  std::atomic<std::uint32_t> waiters_{0};
  std::atomic<std::uint64_t> changes_{0};  // It grows only under the mutex.
  std::mutex mutex_;
  std::condition_variable changed_;
};

}  // namespace boato
