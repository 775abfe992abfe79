// SPDX-License-Identifier: Apache-2.0
#include "node/host/requests/responder_state.hpp"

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
  delivery_->post([self = shared_from_this()] { self->run(); });
}

void ResponderState::run() {
  constexpr int requests_max = 32;  // then other handlers have their turn
  std::unique_lock lock{mutex_};
  for (int i = 0; i < requests_max && !paused_ && !queue_.empty(); ++i) {
    Request request = std::move(queue_.front());
    queue_.pop_front();
    running_ = std::this_thread::get_id();
    lock.unlock();
    if (std::chrono::steady_clock::now() < request.deadline()) handler_(std::move(request));
    lock.lock();
    running_ = {};
    idle_.notify_all();
  }
  scheduled_ = false;
  schedule(lock);
}

void ResponderState::end(Error why) {
  if (!on_end_) return;
  delivery_->post([self = shared_from_this(), why = std::move(why)] {
    std::unique_lock lock{self->mutex_};
    self->idle_.wait(lock, [&] { return self->running_ == std::thread::id{}; });
    if (self->cancelled_) return;
    self->running_ = std::this_thread::get_id();
    lock.unlock();
    self->on_end_(why);
    lock.lock();
    self->running_ = {};
    self->idle_.notify_all();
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
  idle_.wait(lock,
             [this] { return running_ == std::thread::id{} || running_ == std::this_thread::get_id(); });
}

}  // namespace boato
