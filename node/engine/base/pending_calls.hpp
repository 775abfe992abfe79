// SPDX-License-Identifier: Apache-2.0
// The API calls that are in progress, as coroutines. A call waits for a condition, which the engine checks at
// the end of each turn. Loop thread only.
#pragma once

#include "node/util/async.hpp"
#include "overlay/base/strong.hpp"

#include <functional>
#include <vector>

namespace boato {

class PendingCalls {
 public:
  // Runs the call up to its first wait.
  void start(Async<> call) { calls_.add(std::move(call)).resume(); }
  // Waits until the condition holds. False: the deadline came first.
  Async<bool> until(std::function<bool()> condition, Time deadline = never);
  // It lasts at least until the end of a turn.
  Async<> sleep_until(Time deadline);

  // True if a call has continued. It may have left work for another turn.
  [[nodiscard]] bool resume_due(Time now);
  [[nodiscard]] Time next_deadline() const { return next_deadline_; }
  void cancel_all();

 private:
  // It lives in the frame of the waiting coroutine.
  struct Wait : std::suspend_always {
    std::function<bool()> condition;
    Time deadline = never;
    bool met = false;
    std::coroutine_handle<> waiter;

    void await_suspend(std::coroutine_handle<> suspended) { waiter = suspended; }
  };
  void add(Wait& wait);

  std::vector<Wait*> waits_, checked_;
  Time next_deadline_ = never;
  AsyncSet calls_;
};

}  // namespace boato
