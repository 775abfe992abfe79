// SPDX-License-Identifier: Apache-2.0
// The WebAssembly build of libc++ has no threads. These are the names that the engine needs, for a program
// with one thread. Every source of that build includes this file first.
#pragma once

#include <compare>
#include <cstdlib>
#include <mutex>

// NOLINTBEGIN: the standard prescribes the names
namespace std {

class mutex {
 public:
  mutex() = default;
  mutex(const mutex&) = delete;
  mutex& operator=(const mutex&) = delete;
  void lock() {}
  bool try_lock() { return true; }
  void unlock() {}
};

class condition_variable {
 public:
  void notify_all() {}
  // No other thread could make the condition true.
  template <class Condition>
  void wait(unique_lock<mutex>& /*lock*/, Condition holds) {
    if (!holds()) abort();
  }
};

struct thread {
  struct id {
    int number = 0;
    auto operator<=>(const id&) const = default;
  };
};

namespace this_thread {
inline thread::id get_id() { return {1}; }
}  // namespace this_thread

}  // namespace std
// NOLINTEND
