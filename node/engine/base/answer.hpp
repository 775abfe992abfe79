// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/engine/base/change_signal.hpp"
#include "overlay/base/check.hpp"

#include <mutex>
#include <optional>

namespace boato {

// One value from the loop thread to whoever has asked for it. Shared by both; the first value stays.
template <class T>
class Answer {
 public:
  void give(T value) {
    std::lock_guard lock{mutex_};
    if (!value_) value_.emplace(std::move(value));
    changes_.notify();
  }
  [[nodiscard]] bool given() {
    std::lock_guard lock{mutex_};
    return value_.has_value();
  }
  // It must have been given.
  T take() {
    std::lock_guard lock{mutex_};
    BOATO_CHECK(value_.has_value());
    return *value_;
  }
  [[nodiscard]] ChangeSignal& changes() { return changes_; }

 private:
  std::mutex mutex_;
  ChangeSignal changes_;
  std::optional<T> value_;
};

}  // namespace boato
