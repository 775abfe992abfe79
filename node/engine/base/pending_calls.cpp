// SPDX-License-Identifier: Apache-2.0
#include "node/engine/base/pending_calls.hpp"

#include <algorithm>

namespace boato {

Async<bool> PendingCalls::until(std::function<bool()> condition, Time deadline) {
  if (condition()) co_return true;
  Wait wait;
  wait.condition = std::move(condition);
  wait.deadline = deadline;
  add(wait);
  co_await wait;
  co_return wait.met;
}

Async<> PendingCalls::sleep_until(Time deadline) {
  co_await until([] { return false; }, deadline);
}

void PendingCalls::add(Wait& wait) {
  waits_.push_back(&wait);
  next_deadline_ = std::min(next_deadline_, wait.deadline);
}

bool PendingCalls::resume_due(Time now) {
  if (waits_.empty()) return false;
  bool resumed = false;
  next_deadline_ = never;
  checked_.swap(waits_);
  for (Wait* wait : checked_) {
    wait->met = wait->condition();
    if (!wait->met && now < wait->deadline) {
      add(*wait);
      continue;
    }
    resumed = true;
    std::exchange(wait->waiter, nullptr).resume();
  }
  checked_.clear();
  return resumed;
}

void PendingCalls::cancel_all() {
  waits_.clear();
  calls_.cancel_all();
}

}  // namespace boato
