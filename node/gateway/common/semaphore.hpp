// SPDX-License-Identifier: Apache-2.0
// Limits how many coroutines of one loop do something at once. The others wait in order. Loop thread only.
#pragma once

#include "node/loop/loop.hpp"

#include <deque>

namespace boato::gateway {

class Semaphore {
 public:
  struct Release {
    void operator()(Semaphore* semaphore) const {
      if (semaphore->waiting_.empty()) return static_cast<void>(++semaphore->free_);
      semaphore->waiting_.front()(true);
      semaphore->waiting_.pop_front();
    }
  };
  // It must be destroyed before the semaphore.
  using Permit = std::unique_ptr<Semaphore, Release>;

  Semaphore(Loop& loop, std::size_t permits) : loop_{loop}, free_{permits} {}

  Async<Permit> acquire() {
    if (free_ > 0)
      --free_;
    else
      co_await loop_.call<bool>([this](auto wake) { waiting_.push_back(std::move(wake)); });
    co_return Permit{this};
  }

 private:
  Loop& loop_;
  std::size_t free_;
  std::deque<std::function<void(bool)>> waiting_;
};

}  // namespace boato::gateway
