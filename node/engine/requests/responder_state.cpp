// SPDX-License-Identifier: Apache-2.0
#include "node/engine/requests/responder_state.hpp"

#include "node/engine/topics/peer_common.hpp"

#include <utility>

namespace boato {

void ResponderState::offer(Request request) {
  std::unique_lock lock{mutex_};
  if (cancelled_) return;
  queue_.push_back(std::move(request));
  schedule(lock);
}

// An executor may run the task at once, so the lock is released first.
void ResponderState::schedule(std::unique_lock<std::mutex>& lock) {
  if (paused_ || queue_.empty() || std::exchange(scheduled_, true)) return;
  lock.unlock();
  peer->delivery->post([self = shared_from_this()] { self->run(); });
}

void ResponderState::run() {
  constexpr int requests_max = 32;  // then other handlers have their turn
  std::unique_lock lock{mutex_};
  running_.await_release(lock);  // An executor with several threads may be in on_end_.
  for (int i = 0; i < requests_max && !paused_ && !queue_.empty(); ++i) {
    Request request = std::move(queue_.front());
    queue_.pop_front();
    running_.take();
    lock.unlock();
    if (peer->clock->now().time_since_epoch() < request.deadline().time_since_epoch())
      handler_(std::move(request));
    lock.lock();
    running_.release();
  }
  scheduled_ = false;
  schedule(lock);
}

void ResponderState::end(Error why) {
  if (!on_end_) return;
  peer->delivery->post([self = shared_from_this(), why = std::move(why)] {
    std::unique_lock lock{self->mutex_};
    self->running_.await_release(lock);
    if (self->cancelled_) return;
    self->running_.take();
    lock.unlock();
    self->on_end_(why);
    lock.lock();
    self->running_.release();
  });
}

void ResponderState::pause() {
  const std::lock_guard lock{mutex_};
  paused_ = true;
}

void ResponderState::resume() {
  std::unique_lock lock{mutex_};
  paused_ = false;
  schedule(lock);
}

void ResponderState::cancel() {
  std::unique_lock lock{mutex_};
  if (!std::exchange(cancelled_, true)) on_cancel_();
  queue_.clear();
  running_.exclude_others(lock);
}

}  // namespace boato
