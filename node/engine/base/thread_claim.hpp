// SPDX-License-Identifier: Apache-2.0
// A re-entrant lock for work that a thread does while it has released its object's mutex, such as running a
// handler. At most one thread holds the claim. Every method needs that mutex.
//
// It is no std::recursive_mutex, because the application's code runs under it. A thread sanitizer would then
// report an order between this lock and the application's own.
#pragma once

#include "overlay/base/check.hpp"

#include <condition_variable>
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
    holder_ = {};
    released_.notify_all();
  }
  [[nodiscard]] bool is_held() const { return holder_ != std::thread::id{}; }
  [[nodiscard]] bool is_held_by_other_than(std::thread::id thread) const {
    return is_held() && holder_ != thread;
  }
  // Returns when no other thread holds the claim.
  void exclude_others(std::unique_lock<std::mutex>& lock) {
    released_.wait(lock, [this] { return !is_held_by_other_than(std::this_thread::get_id()); });
  }

 private:
  std::thread::id holder_{};
  std::condition_variable released_;
};

}  // namespace boato
