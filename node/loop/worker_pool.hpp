// SPDX-License-Identifier: Apache-2.0
// Threads for tasks that are short as a rule, but may block. The pool grows when all its threads are blocked.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <list>
#include <mutex>
#include <thread>

namespace boato {

class WorkerPool {
 public:
  WorkerPool() = default;
  ~WorkerPool() { stop(); }
  WorkerPool(const WorkerPool&) = delete;
  WorkerPool& operator=(const WorkerPool&) = delete;

  // Starts the first thread, which stays until stop(). It throws as std::thread does. Without it, tasks may
  // find no thread at all.
  void keep_one_thread();
  void submit(std::function<void()> task);
  // Whether a task waits for a thread. A task that could go on for long should end then.
  [[nodiscard]] bool backlog() const;
  // Call it every few milliseconds while there is a backlog. It adds threads if no task has begun since the
  // previous call.
  void grow_if_stuck();
  // Runs the tasks that wait, and ends the threads.
  void stop();

 private:
  void add_thread();
  void try_to_add_thread();
  void work(std::list<std::thread>::iterator self);

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> tasks_;  // guarded by mutex_, as all below
  std::list<std::thread> threads_;
  std::thread ended_;  // the next thread that ends joins it
  std::size_t idle_ = 0;
  bool progressed_ = false, stopping_ = false;
};

}  // namespace boato
