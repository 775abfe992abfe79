// SPDX-License-Identifier: Apache-2.0
// The thread of one gateway. All state of a gateway belongs to this thread, which never waits for the peer.
#pragma once

#include <boato/types.hpp>

#include <uv.h>

#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

namespace boato::gateway {

class Loop {
 public:
  using Task = std::function<void()>;
  // A timer or a watched descriptor. Destroying it ends its callbacks, also from inside one. Loop thread
  // only.
  using Handle = std::shared_ptr<void>;

  // Posts tasks from any thread. It may outlive the loop; its tasks are then discarded.
  class Mailbox {
   public:
    void post(Task task);

   private:
    friend class Loop;
    std::mutex mutex_;
    std::vector<Task> tasks_;
    uv_async_t* async_ = nullptr;
  };

  // Null if the process has run out of file descriptors.
  [[nodiscard]] static std::unique_ptr<Loop> make();
  ~Loop();
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  // --- The owner's thread. Before start() and after stop() that thread counts as the loop thread.
  void start();
  // Runs `last` on the loop thread, and ends the thread. No other callback runs afterwards.
  void stop(const Task& last);

  // --- Any thread
  [[nodiscard]] const std::shared_ptr<Mailbox>& mailbox() const { return mailbox_; }

  // --- Loop thread
  // Turns a function for this thread into one that any thread may call. The arguments are copied.
  template <class F>
  [[nodiscard]] auto here(F function) const {
    return [mailbox = mailbox_, function = std::move(function)](const auto&... arguments) {
      mailbox->post([function, arguments...] { function(arguments...); });
    };
  }
  // Runs `blocking` on a worker thread, and then `done` with its result on this one. `blocking` may use the
  // peer, but no state of the gateway. Up to 64 run at once.
  template <class Blocking, class Done>
  void work(Blocking blocking, Done done) {
    run_on_worker([mailbox = mailbox_, blocking = std::move(blocking), done = std::move(done)]() mutable {
      auto result = std::make_shared<decltype(blocking())>(blocking());
      mailbox->post(
          [result = std::move(result), done = std::move(done)]() mutable { done(std::move(*result)); });
    });
  }
  // Runs the task at the end of this iteration, after all ready sockets were read.
  void defer(Task task);
  [[nodiscard]] Handle after(Duration delay, Task task) { return timer(delay, Duration{0}, std::move(task)); }
  [[nodiscard]] Handle every(Duration interval, Task task) {
    return timer(interval, interval, std::move(task));
  }
  // Calls the task while the descriptor is readable, such as Subscription::poll_fd(). Destroy the handle
  // before the descriptor is closed.
  [[nodiscard]] Handle watch(int fd, Task task);
  // Changes the events of a handle of watch(): UV_READABLE, UV_WRITABLE, both or none.
  static void set_events(const Handle& watch, int events);

 private:
  class Workers;

  Loop();
  void run_on_worker(Task task);
  Handle timer(Duration delay, Duration repeat, Task task);
  void run_posted();
  void run_deferred();

  uv_loop_t loop_{};
  uv_async_t async_{};
  uv_idle_t idle_{};  // active while tasks are deferred, so that the loop does not block
  uv_check_t check_{};
  bool open_ = false, stopped_ = false;
  std::shared_ptr<Mailbox> mailbox_ = std::make_shared<Mailbox>();
  std::vector<Task> deferred_;
  std::unique_ptr<Workers> workers_;
  std::thread thread_;
};

}  // namespace boato::gateway
