// SPDX-License-Identifier: Apache-2.0
#include "node/loop/worker_pool.hpp"

#include "node/util/start_threads.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace boato {

void WorkerPool::stop() {
  std::unique_lock lock{mutex_};
  stopping_ = true;
  changed_.notify_all();
  changed_.wait(lock, [this] { return threads_.empty(); });
  lock.unlock();
  if (ended_.joinable()) ended_.join();
}

void WorkerPool::keep_one_thread() {
  const std::lock_guard lock{mutex_};
  if (threads_.empty()) add_thread();
}

void WorkerPool::submit(std::function<void()> task) {
  constexpr std::size_t threads_on_demand = 4;
  std::unique_lock lock{mutex_};
  tasks_.push_back(std::move(task));
  if (tasks_.size() > idle_ && threads_.size() < threads_on_demand) try_to_add_thread();
  lock.unlock();
  changed_.notify_one();
}

bool WorkerPool::backlog() const {
  const std::lock_guard lock{mutex_};
  return tasks_.size() > idle_;
}

void WorkerPool::grow_if_stuck() {
  const std::lock_guard lock{mutex_};
  if (std::exchange(progressed_, false) || tasks_.size() <= idle_) return;
  for (std::size_t more = std::min(tasks_.size() - idle_, threads_.size() / 2 + 1); more > 0; --more)
    try_to_add_thread();
}

void WorkerPool::add_thread() {
  std::list<std::thread> added(1);
  added.front() = std::thread{[this, self = added.begin()] { work(self); }};
  threads_.splice(threads_.end(), added);
  ++idle_;
}

// After a failure, the tasks wait for a thread that exists, or for the next try.
void WorkerPool::try_to_add_thread() {
  static_cast<void>(start_threads([this] { add_thread(); }));
}

void WorkerPool::work(std::list<std::thread>::iterator self) {
  constexpr auto idle_for = std::chrono::seconds{10};
  std::unique_lock lock{mutex_};
  while (true) {
    const auto is_due = [this] { return stopping_ || !tasks_.empty(); };
    if (!changed_.wait_for(lock, idle_for, is_due) && threads_.size() == 1) changed_.wait(lock, is_due);
    --idle_;
    if (tasks_.empty()) break;
    std::function<void()> task = std::move(tasks_.front());
    tasks_.pop_front();
    progressed_ = true;
    lock.unlock();
    std::exchange(task, nullptr)();
    lock.lock();
    ++idle_;
  }
  std::thread previous = std::exchange(ended_, std::move(*self));
  threads_.erase(self);
  if (stopping_) changed_.notify_all();
  lock.unlock();
  if (previous.joinable()) previous.join();
}

}  // namespace boato
