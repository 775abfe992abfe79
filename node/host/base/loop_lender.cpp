// SPDX-License-Identifier: Apache-2.0
#include "node/host/base/loop_lender.hpp"

#include "node/host/base/process.hpp"
#include "node/host/base/shared_wait.hpp"
#include "node/host/base/stand_in.hpp"
#include "node/util/start_threads.hpp"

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
    if (!stand_in && handlers_.due())
      if (const auto started = start_threads([&] { stand_in.emplace([this] { this->stand_in(); }); });
          !started)
        handlers_.divert(started.error());
    if (stand_in && handlers_.due()) {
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
    const SharedWait* const shared = shared_wait_.get();
    uses_shared_wait_ = shared != nullptr;
    lock.unlock();
    if (shared)
      shared->wait_as_owner(timeout);
    else
      ::poll(&events, 1, timeout);
    lock.lock();
    idle_ = false;
  }
  turn_ = nullptr;
  shared_wait_.reset();
}

// The loop thread may have returned and gone to sleep meanwhile, so it is woken.
void LoopLender::stand_in() {
  std::unique_lock lock{mutex_};
  if (!turn_) return;
  uv_run(loop_, UV_RUN_NOWAIT);
  const bool runs = turn_();
  stood_in_ = true;
  if (wakes_at_ms_ > 0) wake_loop_thread();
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

// The deputy would take the loop's own wake-up.
void LoopLender::wake_loop_thread() const {
  if (shared_wait_) shared_wait_->wake_owner();
  if (!uses_shared_wait_) uv_async_send(wake_);
}

bool LoopLender::borrow() {
  // A forked child shares the sockets and session keys of its parent, so it must not send.
  if (!idle_ || process_ != ::getpid()) return false;
  const SignalBlock blocked;  // a turn may start threads
  return lend(false);
}

bool LoopLender::lend(bool reads_sockets) {
  const std::unique_lock lock{mutex_, std::try_to_lock};
  if (!lock || !idle_.exchange(false)) return false;
  if (reads_sockets) uv_run(loop_, UV_RUN_NOWAIT);
  idle_ = turn_();
  if (!idle_ || next_wake_ms() < wakes_at_ms_ || handlers_.due()) wake_loop_thread();
  return true;
}

// The descriptors are made on demand, so a peer without handlers has none.
std::shared_ptr<const SharedWait> LoopLender::share_wait() {
  const std::unique_lock lock{mutex_, std::try_to_lock};
  if (!lock || !idle_) return nullptr;
  if (!shared_wait_)
    if (auto made = std::make_shared<const SharedWait>(uv_backend_fd(loop_)); made->is_open())
      shared_wait_ = std::move(made);
  return uses_shared_wait_ ? shared_wait_ : nullptr;
}

}  // namespace boato
