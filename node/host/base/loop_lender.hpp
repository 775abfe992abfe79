// SPDX-License-Identifier: Apache-2.0
// Runs a libuv loop, and lends it to another thread while it sleeps. The borrower does a turn itself, which
// is quicker than waking the loop thread. "Loop thread" in other comments means the thread that holds the
// loop.
#pragma once

#include <uv.h>

#include <sys/types.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>

namespace boato {

class LoopLender {
 public:
  using Turn = std::function<bool()>;  // false: the loop ends
  // The application's code that the loop thread runs between turns. It does not hold the loop meanwhile.
  struct Handlers {
    std::function<bool()> due;  // any thread
    std::function<void()> run;
  };

  // Calls `turn` after each round of callbacks. `wake` belongs to the loop. `lend`: borrow() may succeed.
  void run(uv_loop_t& loop, uv_async_t& wake, Turn turn, Handlers handlers, bool lend);
  // Any thread. Does one turn. False: the loop is busy or has ended, and nothing was done.
  [[nodiscard]] bool borrow();

 private:
  [[nodiscard]] std::uint64_t next_wake_ms() const;
  void stand_in();

  std::atomic<bool> idle_{false};
  std::atomic<pid_t> process_{0};
  std::mutex mutex_;  // held by whoever has the loop; guards all below
  uv_loop_t* loop_ = nullptr;
  uv_async_t* wake_ = nullptr;
  Turn turn_;
  Handlers handlers_;
  bool stood_in_ = false;
  std::uint64_t wakes_at_ms_ = 0;
};

}  // namespace boato
