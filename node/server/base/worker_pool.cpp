// SPDX-License-Identifier: Apache-2.0
#include "node/server/base/worker_pool.hpp"

#include <algorithm>
#include <chrono>
#include <system_error>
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

void WorkerPool::submit(std::function<void()> task) {
  constexpr std::size_t threads_on_demand = 4;
  std::unique_lock lock{mutex_};
  tasks_.push_back(std::move(task));
  if (tasks_.size() > idle_ && threads_.size() < threads_on_demand) add_thread();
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
    add_thread();
}

void WorkerPool::add_thread() {
  const auto self = threads_.emplace(threads_.end());
  try {
    *self = std::thread{[this, self] { work(self); }};
    ++idle_;
  } catch (const std::system_error&) {
    threads_.erase(self);  // the tasks wait for a thread that exists, or for the next try
  }
}

void WorkerPool::work(std::list<std::thread>::iterator self) {
  constexpr auto idle_for = std::chrono::seconds{10};
  std::unique_lock lock{mutex_};
  while (true) {
    const bool due = changed_.wait_for(lock, idle_for, [this] { return stopping_ || !tasks_.empty(); });
    if (!due && threads_.size() == 1) continue;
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
