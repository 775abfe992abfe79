// SPDX-License-Identifier: Apache-2.0
// A re-entrant lock for work that a thread does while it has released its object's mutex, such as running a
// handler. At most one thread holds the claim. Every method needs that mutex.
//
// It is no std::recursive_mutex, because the application's code runs under it. A thread sanitizer would then
// report an order between this lock and the application's own.
#pragma once

#include "overlay/base/check.hpp"

#include <atomic>
#include <condition_variable>
#include <map>
#include <mutex>
#include <thread>

namespace boato {

class ThreadClaim {
 public:
  void take() {
    BOATO_CHECK(!is_held_by_other_than(std::this_thread::get_id()));
    holder_ = std::this_thread::get_id();
  }
  void release() {
    holder_ = std::thread::id{};
    released_.notify_all();
  }
  [[nodiscard]] bool is_held() const { return holder_.load() != std::thread::id{}; }
  [[nodiscard]] bool is_held_by_other_than(std::thread::id thread) const {
    return is_held() && holder_.load() != thread;
  }
  // Returns when no other thread holds the claim, so that take() may follow.
  void await_release(std::unique_lock<std::mutex>& lock) {
    released_.wait(lock, [this] { return !is_held_by_other_than(std::this_thread::get_id()); });
  }
  // The same, but it returns at once if the holder is waiting here for a claim of this thread, directly or
  // through others. That happens when handlers cancel each other.
  void exclude_others(std::unique_lock<std::mutex>& lock) {
    if (!is_held_by_other_than(std::this_thread::get_id()) || !begin_wait()) return;
    await_release(lock);
    const std::lock_guard all{waits().mutex};
    waits().claims.erase(std::this_thread::get_id());
  }

 private:
  // The claim that each thread of the process is waiting for. It never has a cycle.
  struct Waits {
    std::mutex mutex;
    std::map<std::thread::id, const ThreadClaim*> claims;
  };
  // It is never destroyed, because a handler may run until the process has ended.
  static Waits& waits() {
    static auto* const all = new Waits;
    return *all;
  }

  // False: the wait would close a cycle.
  [[nodiscard]] bool begin_wait() const {
    const std::lock_guard all{waits().mutex};
    auto& claims = waits().claims;
    for (const ThreadClaim* claim = this;;) {
      const std::thread::id holder = claim->holder_;
      if (holder == std::this_thread::get_id()) return false;
      const auto next = claims.find(holder);
      if (next == claims.end()) break;
      claim = next->second;
    }
    claims.emplace(std::this_thread::get_id(), this);
    return true;
  }

  std::atomic<std::thread::id> holder_{
      std::thread::id{}};  // begin_wait() reads it without the object's mutex
  std::condition_variable released_;
};

}  // namespace boato
