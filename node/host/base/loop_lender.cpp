// SPDX-License-Identifier: Apache-2.0
#include "node/host/base/loop_lender.hpp"

#include "node/host/base/process.hpp"
#include "node/host/base/stand_in.hpp"

#include <poll.h>
#include <unistd.h>

#include <optional>
#include <utility>

namespace boato {

void LoopLender::run(uv_loop_t& loop, uv_async_t& wake, Turn turn, Handlers handlers, bool lend) {
  std::optional<StandIn> stand_in;  // it ends after the lock is released
  std::unique_lock lock{mutex_};
  loop_ = &loop;
  wake_ = &wake;
  turn_ = std::move(turn);
  handlers_ = std::move(handlers);
  process_ = ::getpid();
  pollfd events{uv_backend_fd(&loop), POLLIN, 0};
  while (true) {
    uv_run(&loop, UV_RUN_NOWAIT);
    if (!turn_()) break;
    if (handlers_.due()) {
      if (!stand_in) stand_in.emplace([this] { this->stand_in(); });
      wakes_at_ms_ = 0;
      idle_ = lend;
      lock.unlock();
      stand_in->leave();
      handlers_.run();
      stand_in->come_back();
      lock.lock();
      idle_ = false;
      if (std::exchange(stood_in_, false) || handlers_.due()) continue;
    }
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

// The loop thread may have returned and gone to sleep meanwhile, so it is woken.
void LoopLender::stand_in() {
  std::unique_lock lock{mutex_};
  if (!turn_) return;
  uv_run(loop_, UV_RUN_NOWAIT);
  const bool runs = turn_();
  stood_in_ = true;
  if (wakes_at_ms_ > 0) uv_async_send(wake_);
  pollfd events{runs ? uv_backend_fd(loop_) : -1, POLLIN, 0};
  const int timeout = runs && uv_backend_timeout(loop_) == 0 ? 0 : 1;
  lock.unlock();
  ::poll(&events, 1, timeout);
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
  if (!idle_ || next_wake_ms() < wakes_at_ms_ || handlers_.due()) uv_async_send(wake_);
  return true;
}

}  // namespace boato
