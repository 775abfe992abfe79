// SPDX-License-Identifier: Apache-2.0
// A libuv event loop with its thread. The host, each gateway and the control server have one each.
#pragma once

#include <boato/types.hpp>

#include "node/loop/inbox.hpp"
#include "node/loop/worker_pool.hpp"
#include "node/util/async.hpp"

#include <uv.h>

#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

namespace boato {

// The result of a call with a callback. The callback may run on any thread, before or after the coroutine
// suspends, and also after the coroutine was destroyed. Only its first run counts.
template <class T>
class [[nodiscard]] AwaitedCallback {
 public:
  explicit AwaitedCallback(std::shared_ptr<Inbox> inbox) { state_->inbox = std::move(inbox); }
  AwaitedCallback(const AwaitedCallback&) = delete;
  AwaitedCallback& operator=(const AwaitedCallback&) = delete;

  [[nodiscard]] std::function<void(T)> callback() const {
    return [state = state_](T value) {
      const std::lock_guard lock{state->mutex};
      if (std::exchange(state->given, true)) return;
      state->value.emplace(std::move(value));
      // Loop::stop() destroys a suspended coroutine only after it has discarded the posted tasks.
      if (state->waiter) state->inbox->post([waiter = state->waiter] { waiter.resume(); });
    };
  }

  [[nodiscard]] bool await_ready() const { return false; }
  bool await_suspend(std::coroutine_handle<> waiter) {
    const std::lock_guard lock{state_->mutex};
    state_->waiter = waiter;
    return !state_->given;
  }
  T await_resume() {
    const std::lock_guard lock{state_->mutex};
    return std::move(*state_->value);
  }

 private:
  struct State {
    std::shared_ptr<Inbox> inbox;
    std::mutex mutex;
    bool given = false;  // guarded by mutex, as all below
    std::optional<T> value;
    std::coroutine_handle<> waiter;
  };
  const std::shared_ptr<State> state_ = std::make_shared<State>();
};

class Loop {
 public:
  using Task = Inbox::Task;
  // A timer or a watched descriptor. Destroying it ends its callbacks, also from inside one. It must be
  // destroyed on the loop thread, and before the loop is closed.
  using Handle = std::shared_ptr<void>;

  // `on_wake` runs before each round of posted tasks. Null if the process has run out of file descriptors.
  [[nodiscard]] static std::unique_ptr<Loop> make(std::shared_ptr<Inbox> inbox = std::make_shared<Inbox>(),
                                                  Task on_wake = {});
  ~Loop();
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  // --- The owner's thread. Before start() and after stop() that thread counts as the loop thread.
  // The thread runs `body`, which drives native() itself. Without a body it runs the loop until stop().
  // It throws as std::thread does; see start_threads().
  void start(Task body = {});
  [[nodiscard]] bool started() const { return thread_.joinable(); }
  // Waits until the body has returned.
  void join() { thread_.join(); }
  // Waits for the running work() and ends the thread. It then discards the posted tasks and cancels the
  // coroutines. No callback runs afterwards.
  void stop();

  // --- Any thread
  [[nodiscard]] const std::shared_ptr<Inbox>& inbox() const { return inbox_; }

  // --- Loop thread
  [[nodiscard]] uv_loop_t& native() { return loop_; }
  [[nodiscard]] uv_async_t& native_wake() { return async_; }
  // Waits for the running jobs, and releases libuv's descriptors. Only join() may follow.
  void close();

  // Turns a function for this thread into one that any thread may call. The arguments are copied.
  template <class F>
  [[nodiscard]] auto here(F function) const {
    return [target = inbox_, function = std::move(function)](const auto&... arguments) {
      target->post([function, arguments...] { function(arguments...); });
    };
  }
  // Runs the task at the end of this iteration, after all ready sockets were read.
  void defer(Task task);
  [[nodiscard]] Handle after(Duration delay, Task task) { return timer(delay, Duration{0}, std::move(task)); }
  [[nodiscard]] Handle every(Duration interval, Task task) {
    return timer(interval, interval, std::move(task));
  }
  // Starts a timer of after() again. It allocates nothing.
  static void restart(const Handle& timer, Duration delay);
  // Calls the task while the descriptor is readable, such as Subscription::poll_fd(). Destroy the handle
  // before the descriptor is closed. Null if the descriptor cannot be watched.
  [[nodiscard]] Handle watch(int fd, Task task);
  // Changes the events of a handle of watch(): UV_READABLE, UV_WRITABLE, both or none.
  static void set_events(const Handle& watch, int events);

  // Runs `job` on one of at most four threads, or at once if none can be started. `done` follows on the loop
  // thread, unless the loop has ended.
  void run_job(Task job, Task done = {});

  // Starts the coroutine at the end of this iteration. `done` gets its result, unless the loop stops first.
  template <class T, class Done>
  void spawn(Async<T> body, Done done) {
    spawn(pass_result(std::move(body), std::move(done)));
  }
  void spawn(Async<> body);

  // --- For the coroutines of spawn()
  // Calls `begin` with a callback, and waits for that callback's argument.
  template <class T, class Begin>
  Async<T> call(Begin begin) {
    AwaitedCallback<T> result{inbox_};
    begin(result.callback());
    co_return co_await result;
  }
  // Like run_job(). It is for computation: there are few threads, so a job never waits.
  template <class Job, class T = std::invoke_result_t<Job>>
  Async<T> work(Job job) {
    AwaitedCallback<T> result{inbox_};
    run_job([&job, done = result.callback()] { done(job()); });
    co_return co_await result;
  }
  Async<> sleep(Duration delay);
  // Waits until the descriptor is readable, or for at most `within`.
  Async<> await_readable(int fd, Duration within);

 private:
  Loop(std::shared_ptr<Inbox> inbox, Task on_wake) : inbox_{std::move(inbox)}, on_wake_{std::move(on_wake)} {}
  Handle timer(Duration delay, Duration repeat, Task task);
  void run_deferred();
  void stop_if_due();

  uv_loop_t loop_{};
  uv_async_t async_{};
  // These two are active only while tasks are deferred. The idle handle keeps the loop from blocking.
  uv_idle_t idle_{};
  uv_check_t check_{};
  bool open_ = false, stopping_ = false;
  std::size_t jobs_ = 0;  // on the thread pool
  const std::shared_ptr<Inbox> inbox_;
  const Task on_wake_;
  std::vector<Task> deferred_;
  AsyncSet coroutines_;
  WorkerPool workers_;  // libuv's own pool aborts the process if it cannot start its threads
  std::thread thread_;
};

}  // namespace boato
