// SPDX-License-Identifier: Apache-2.0
// Puts a thread of the application to sleep until state that it shares with the engine has changed.
#pragma once

#include "node/engine/base/answer.hpp"
#include "node/engine/base/change_signal.hpp"
#include "node/util/units.hpp"

#include <chrono>
#include <optional>

namespace boato {

using SteadyTime = std::chrono::steady_clock::time_point;

[[nodiscard]] inline SteadyTime steady_after(Duration within) {
  return std::chrono::steady_clock::now() + bounded(within);
}

// While it exists, the signal counts its changes.
class ChangeWait {
 public:
  explicit ChangeWait(ChangeSignal& signal) : signal_{signal} { ++signal_.waiters_; }
  ~ChangeWait() { --signal_.waiters_; }
  ChangeWait(const ChangeWait&) = delete;
  ChangeWait& operator=(const ChangeWait&) = delete;

  // Checks the condition now and after each change. False: the deadline came first.
  template <class Condition>
  bool until(const Condition& holds, std::optional<SteadyTime> deadline = {}) {
    for (;;) {
      const std::uint64_t seen = signal_.changes_;
      if (holds()) return true;
      std::unique_lock lock{signal_.mutex_};
      const auto has_changed = [&] { return signal_.changes_ != seen; };
      if (!deadline)
        signal_.changed_.wait(lock, has_changed);
      else if (std::chrono::steady_clock::now() >= *deadline ||
               !signal_.changed_.wait_until(lock, *deadline, has_changed))
        return false;
    }
  }

 private:
  ChangeSignal& signal_;
};

template <class T>
T await_answer(Answer<T>& answer) {
  ChangeWait{answer.changes()}.until([&] { return answer.given(); });
  return answer.take();
}

// Empty: the deadline came first.
template <class T>
std::optional<T> await_answer(Answer<T>& answer, SteadyTime deadline) {
  if (!ChangeWait{answer.changes()}.until([&] { return answer.given(); }, deadline)) return std::nullopt;
  return answer.take();
}

}  // namespace boato
