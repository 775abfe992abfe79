// SPDX-License-Identifier: Apache-2.0
// Runs a libuv loop, and lends it to another thread while it sleeps. The borrower does a turn itself, which
// is quicker than waking the loop thread. "Loop thread" in other comments means the thread that holds the
// loop.
#pragma once

#include <boato/result.hpp>

#include <uv.h>

#include <sys/types.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>

namespace boato {

class SharedWait;

class LoopLender {
 public:
  using Turn = std::function<bool()>;  // false: the loop ends
  // The application's code that the loop thread runs between turns. It does not hold the loop meanwhile.
  struct Handlers {
    std::function<bool()> due;  // any thread
    std::function<void()> run;
    // No stand-in can be started. From now on, the handlers must run on another thread.
    std::function<void(const Error&)> divert{};
  };

  // Calls `turn` after each round of callbacks. `wake` belongs to the loop. `lend`: borrow() may succeed.
  void run(uv_loop_t& loop, uv_async_t& wake, Turn turn, Handlers handlers, bool lend);
  // Any thread. Does one turn. False: the loop is busy or has ended, and nothing was done.
  [[nodiscard]] bool borrow();

  // One thread, the deputy, may wait for the sockets in place of the loop thread. It then does the turn, and
  // so needs no wake-up for the work that the turn gives it. Null: the loop is busy or is not lent.
  [[nodiscard]] std::shared_ptr<const SharedWait> share_wait();
  // The deputy calls this when its wait has found events. False: as for borrow().
  [[nodiscard]] bool read_sockets() { return lend(true); }

 private:
  [[nodiscard]] std::uint64_t next_wake_ms() const;
  void stand_in();
  [[nodiscard]] bool lend(bool reads_sockets);
  void wake_loop_thread() const;

  std::atomic<bool> idle_{false};
  std::atomic<pid_t> process_{0};
  std::mutex mutex_;  // held by whoever has the loop; guards all below
  uv_loop_t* loop_ = nullptr;
  uv_async_t* wake_ = nullptr;
  Turn turn_;
  Handlers handlers_;
  std::shared_ptr<const SharedWait> shared_wait_;
  bool stood_in_ = false, uses_shared_wait_ = false;
  std::uint64_t wakes_at_ms_ = 0;
};

}  // namespace boato
