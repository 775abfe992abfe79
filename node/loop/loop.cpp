// SPDX-License-Identifier: Apache-2.0
#include "node/loop/loop.hpp"

#include "node/util/file_handle.hpp"
#include "node/util/start_threads.hpp"

#include <sys/eventfd.h>

#include <algorithm>
#include <array>

namespace boato {
namespace {

// It is freed when libuv has closed the handle, so a callback may destroy its own Loop::Handle.
template <class Uv>
struct HandleTask {
  Uv uv{};
  Loop::Task task;
  int events = 0;

  static void run(Uv* handle) { static_cast<HandleTask*>(handle->data)->task(); }
  static Loop::Handle own(std::unique_ptr<HandleTask> callback) {
    callback->uv.data = callback.get();
    return {callback.release(), [](HandleTask* ended) {
              uv_close(reinterpret_cast<uv_handle_t*>(&ended->uv), [](uv_handle_t* closed) {
                const std::unique_ptr<HandleTask> freed{static_cast<HandleTask*>(closed->data)};
              });
            }};
  }
};

// libuv aborts the process if its first loop cannot create a pipe.
bool has_descriptors_for_a_loop() {
  std::array<FileHandle, 6> probes;
  return std::ranges::all_of(probes, [](FileHandle& probe) {
    return static_cast<bool>(probe = FileHandle{::eventfd(0, EFD_CLOEXEC)});
  });
}

std::uint64_t timer_milliseconds(Duration duration) {
  return static_cast<std::uint64_t>(
      std::chrono::ceil<std::chrono::milliseconds>(std::max(duration, Duration{0})).count());
}

Loop& loop_of(const uv_loop_t* native) { return *static_cast<Loop*>(native->data); }

}  // namespace

std::unique_ptr<Loop> Loop::make(std::shared_ptr<Inbox> inbox, Task on_wake) {
  std::unique_ptr<Loop> made{new Loop{std::move(inbox), std::move(on_wake)}};
  if (!has_descriptors_for_a_loop() || uv_loop_init(&made->loop_) != 0) return nullptr;
  made->open_ = true;
  made->loop_.data = made.get();
  uv_async_init(&made->loop_, &made->async_, [](uv_async_t* async) {
    const Loop& self = loop_of(async->loop);
    if (self.on_wake_) self.on_wake_();
    self.inbox_->run();
  });
  uv_idle_init(&made->loop_, &made->idle_);
  uv_check_init(&made->loop_, &made->check_);
  made->inbox_->open(&made->async_);
  return made;
}

Loop::~Loop() {
  stop();
  close();
}

void Loop::start(Task body) {
  if (!body) body = [this] { uv_run(&loop_, UV_RUN_DEFAULT); };
  thread_ = std::thread{std::move(body)};
}

void Loop::stop() {
  if (started()) {
    inbox_->post([this] {
      stopping_ = true;
      stop_if_due();
    });
    join();
  }
  inbox_->discard();
  coroutines_.cancel_all();
}

// A job refers to its coroutine, so the coroutines are cancelled only after the last job.
void Loop::stop_if_due() {
  if (stopping_ && jobs_ == 0) uv_stop(&loop_);
}

void Loop::close() {
  if (!std::exchange(open_, false)) return;
  workers_.stop();
  inbox_->discard();
  std::exchange(deferred_, {}).clear();
  for (void* handle : std::initializer_list<void*>{&async_, &idle_, &check_})
    uv_close(static_cast<uv_handle_t*>(handle), nullptr);
  // A handle that its owner has not closed must not keep the loop running.
  uv_walk(
      &loop_, [](uv_handle_t* handle, void*) { uv_unref(handle); }, nullptr);
  uv_run(&loop_, UV_RUN_DEFAULT);
  uv_loop_close(&loop_);
}

void Loop::defer(Task task) {
  if (!open_) return;
  deferred_.push_back(std::move(task));
  uv_idle_start(&idle_, [](uv_idle_t*) {});
  uv_check_start(&check_, [](uv_check_t* check) { loop_of(check->loop).run_deferred(); });
}

// A deferred task often writes, which defers a flush. Later rounds wait for the next iteration.
void Loop::run_deferred() {
  for (int round = 0; round < 3; ++round)
    for (const Task& task : std::exchange(deferred_, {})) task();
  if (!deferred_.empty()) return;
  uv_idle_stop(&idle_);
  uv_check_stop(&check_);
}

// The delay is at least a millisecond, so that a timer which starts another cannot starve the sockets.
Loop::Handle Loop::timer(Duration delay, Duration repeat, Task task) {
  auto callback = std::make_unique<HandleTask<uv_timer_t>>();
  callback->task = std::move(task);
  uv_timer_init(&loop_, &callback->uv);
  uv_update_time(&loop_);
  uv_timer_start(&callback->uv, HandleTask<uv_timer_t>::run,
                 std::max<std::uint64_t>(timer_milliseconds(delay), 1), timer_milliseconds(repeat));
  return HandleTask<uv_timer_t>::own(std::move(callback));
}

void Loop::restart(const Handle& timer, Duration delay) {
  uv_timer_t& uv = static_cast<HandleTask<uv_timer_t>*>(timer.get())->uv;
  uv_update_time(uv.loop);
  uv_timer_start(&uv, HandleTask<uv_timer_t>::run, timer_milliseconds(delay), 0);
}

Loop::Handle Loop::watch(int fd, Task task) {
  auto callback = std::make_unique<HandleTask<uv_poll_t>>();
  callback->task = std::move(task);
  if (uv_poll_init(&loop_, &callback->uv, fd) != 0) return nullptr;
  Handle handle = HandleTask<uv_poll_t>::own(std::move(callback));
  set_events(handle, UV_READABLE);
  return handle;
}

// libuv stops watching after an error, and the task finds the error when it uses the descriptor.
void Loop::set_events(const Handle& watch, int events) {
  auto* callback = static_cast<HandleTask<uv_poll_t>*>(watch.get());
  if (callback == nullptr || std::exchange(callback->events, events) == events) return;
  uv_poll_start(&callback->uv, events, [](uv_poll_t* poll, int status, int) {
    if (status < 0) static_cast<HandleTask<uv_poll_t>*>(poll->data)->events = 0;
    HandleTask<uv_poll_t>::run(poll);
  });
}

void Loop::spawn(Async<> body) {
  defer([root = coroutines_.add(std::move(body))] { root.resume(); });
}

// A stopping loop starts no job. Its coroutine stays suspended until it is cancelled.
void Loop::run_job(Task job, Task done) {
  if (stopping_) return;
  ++jobs_;
  Task whole = [this, job = std::move(job), done = std::move(done)] {
    job();
    inbox_->post([this, done] {
      --jobs_;
      if (done) done();
      stop_if_due();
    });
  };
  if (start_threads([this] { workers_.keep_one_thread(); }))
    workers_.submit(std::move(whole));
  else
    whole();
}

Async<> Loop::sleep(Duration delay) {
  AwaitedCallback<bool> woken{inbox_};
  const Handle timeout = after(delay, std::bind_front(woken.callback(), true));
  co_await woken;
}

Async<> Loop::await_readable(int fd, Duration within) {
  AwaitedCallback<bool> woken{inbox_};
  const Handle watched = watch(fd, std::bind_front(woken.callback(), true));
  const Handle timeout = after(within, std::bind_front(woken.callback(), true));
  co_await woken;
}

}  // namespace boato
