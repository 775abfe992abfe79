// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/common/loop.hpp"

#include <condition_variable>
#include <deque>

namespace boato::gateway {
namespace {

// It is freed when libuv has closed the handle, so a callback may destroy its own Loop::Handle.
template <class Uv>
struct Callback {
  Uv uv{};
  Loop::Task task;
  int events = 0;

  static void run(Uv* handle) { static_cast<Callback*>(handle->data)->task(); }
  static Loop::Handle own(std::unique_ptr<Callback> callback) {
    callback->uv.data = callback.get();
    return {callback.release(), [](Callback* ended) {
              uv_close(reinterpret_cast<uv_handle_t*>(&ended->uv), [](uv_handle_t* closed) {
                const std::unique_ptr<Callback> freed{static_cast<Callback*>(closed->data)};
              });
            }};
  }
};

std::uint64_t milliseconds_in(Duration duration) {
  return static_cast<std::uint64_t>(
      std::chrono::ceil<std::chrono::milliseconds>(std::max(duration, Duration{0})).count());
}

}  // namespace

// A thread is started when all others are busy.
class Loop::Workers {
 public:
  ~Workers() {
    {
      const std::lock_guard lock{mutex_};
      ending_ = true;
    }
    changed_.notify_all();
    for (std::thread& thread : threads_) thread.join();
  }

  void add(Task task) {
    const std::lock_guard lock{mutex_};
    tasks_.push_back(std::move(task));
    if (tasks_.size() > idle_ && threads_.size() < threads_max) threads_.emplace_back([this] { serve(); });
    changed_.notify_one();
  }

 private:
  static constexpr std::size_t threads_max = 64;

  void serve() {
    for (std::unique_lock lock{mutex_};; lock.lock()) {
      ++idle_;
      changed_.wait(lock, [this] { return ending_ || !tasks_.empty(); });
      --idle_;
      if (ending_) return;
      const Task task = std::move(tasks_.front());
      tasks_.pop_front();
      lock.unlock();
      task();
    }
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Task> tasks_;
  std::vector<std::thread> threads_;
  std::size_t idle_ = 0;
  bool ending_ = false;
};

void Loop::Mailbox::post(Task task) {
  const std::lock_guard lock{mutex_};
  if (async_ == nullptr) return;
  tasks_.push_back(std::move(task));
  if (tasks_.size() == 1) uv_async_send(async_);
}

Loop::Loop() : workers_{std::make_unique<Workers>()} {}

std::unique_ptr<Loop> Loop::make() {
  std::unique_ptr<Loop> made{new Loop};
  if (uv_loop_init(&made->loop_) != 0) return nullptr;
  made->open_ = true;
  made->loop_.data = made.get();
  uv_async_init(&made->loop_, &made->async_,
                [](uv_async_t* async) { static_cast<Loop*>(async->loop->data)->run_posted(); });
  uv_idle_init(&made->loop_, &made->idle_);
  uv_check_init(&made->loop_, &made->check_);
  uv_check_start(&made->check_,
                 [](uv_check_t* check) { static_cast<Loop*>(check->loop->data)->run_deferred(); });
  made->mailbox_->async_ = &made->async_;
  return made;
}

Loop::~Loop() {
  if (!open_) return;
  std::vector<Task> unrun;
  {
    const std::lock_guard lock{mailbox_->mutex_};
    mailbox_->async_ = nullptr;
    unrun.swap(mailbox_->tasks_);
  }
  workers_.reset();
  unrun.clear();
  deferred_.clear();
  for (void* handle : std::initializer_list<void*>{&async_, &idle_, &check_})
    uv_close(static_cast<uv_handle_t*>(handle), nullptr);
  while (uv_loop_close(&loop_) == UV_EBUSY && uv_loop_alive(&loop_) != 0) {
    uv_walk(
        &loop_, [](uv_handle_t* handle, void*) { uv_unref(handle); }, nullptr);
    uv_run(&loop_, UV_RUN_NOWAIT);
  }
}

void Loop::start() {
  thread_ = std::thread{[this] { uv_run(&loop_, UV_RUN_DEFAULT); }};
}

void Loop::stop(const Task& last) {
  if (!thread_.joinable()) return last();
  mailbox_->post([&] {
    last();
    stopped_ = true;
    uv_stop(&loop_);
  });
  thread_.join();
}

void Loop::run_on_worker(Task task) { workers_->add(std::move(task)); }

void Loop::run_posted() {
  std::vector<Task> tasks;
  {
    const std::lock_guard lock{mailbox_->mutex_};
    tasks.swap(mailbox_->tasks_);
  }
  for (const Task& task : tasks)
    if (!stopped_) task();
}

void Loop::defer(Task task) {
  deferred_.push_back(std::move(task));
  uv_idle_start(&idle_, [](uv_idle_t*) {});
}

// A deferred task often writes, which defers a flush. Later rounds wait for the next iteration.
void Loop::run_deferred() {
  for (int round = 0; round < 3 && !stopped_; ++round)
    for (const Task& task : std::exchange(deferred_, {})) task();
  if (deferred_.empty()) uv_idle_stop(&idle_);
}

Loop::Handle Loop::timer(Duration delay, Duration repeat, Task task) {
  auto callback = std::make_unique<Callback<uv_timer_t>>();
  callback->task = std::move(task);
  uv_timer_init(&loop_, &callback->uv);
  uv_update_time(&loop_);
  uv_timer_start(&callback->uv, Callback<uv_timer_t>::run, std::max<std::uint64_t>(milliseconds_in(delay), 1),
                 milliseconds_in(repeat));
  return Callback<uv_timer_t>::own(std::move(callback));
}

Loop::Handle Loop::watch(int fd, Task task) {
  auto callback = std::make_unique<Callback<uv_poll_t>>();
  callback->task = std::move(task);
  if (uv_poll_init(&loop_, &callback->uv, fd) != 0) return nullptr;
  Handle handle = Callback<uv_poll_t>::own(std::move(callback));
  set_events(handle, UV_READABLE);
  return handle;
}

// libuv stops watching after an error, and the task finds the error when it uses the descriptor.
void Loop::set_events(const Handle& watch, int events) {
  auto* callback = static_cast<Callback<uv_poll_t>*>(watch.get());
  if (callback == nullptr || std::exchange(callback->events, events) == events) return;
  uv_poll_start(&callback->uv, events, [](uv_poll_t* poll, int status, int) {
    if (status < 0) static_cast<Callback<uv_poll_t>*>(poll->data)->events = 0;
    Callback<uv_poll_t>::run(poll);
  });
}

}  // namespace boato::gateway
