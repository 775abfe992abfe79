// SPDX-License-Identifier: Apache-2.0
#include "node/host/base/loop_lender.hpp"

#include "node/host/base/process.hpp"

#include <poll.h>
#include <unistd.h>

#include <utility>

namespace boato {

void LoopLender::run(uv_loop_t& loop, uv_async_t& wake, Turn turn, bool lend) {
  std::unique_lock lock{mutex_};
  loop_ = &loop;
  wake_ = &wake;
  turn_ = std::move(turn);
  process_ = ::getpid();
  pollfd events{uv_backend_fd(&loop), POLLIN, 0};
  while (true) {
    uv_run(&loop, UV_RUN_NOWAIT);
    if (!turn_()) break;
    uv_update_time(&loop);
    const int timeout = uv_backend_timeout(&loop);
    if (timeout == 0) continue;
    wakes_at_ms_ = next_wake_ms();
    idle_ = lend;
    lock.unlock();
    ::poll(&events, 1, timeout);
    lock.lock();
    idle_ = false;
  }
  turn_ = nullptr;
}

// It is the present while libuv has changes of watched sockets to apply.
std::uint64_t LoopLender::next_wake_ms() const {
  const int timeout = uv_backend_timeout(loop_);
  return timeout < 0 ? UINT64_MAX : uv_now(loop_) + static_cast<std::uint64_t>(timeout);
}

bool LoopLender::borrow() {
  // A forked child shares the sockets and session keys of its parent, so it must not send.
  if (!idle_ || process_ != ::getpid()) return false;
  const std::unique_lock lock{mutex_, std::try_to_lock};
  if (!lock || !idle_.exchange(false)) return false;
  const SignalBlock blocked;  // a turn may start threads
  idle_ = turn_();
  if (!idle_ || next_wake_ms() < wakes_at_ms_) uv_async_send(wake_);
  return true;
}

}  // namespace boato
