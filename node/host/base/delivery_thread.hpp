// SPDX-License-Identifier: Apache-2.0
// The thread on which user code runs: handlers of subscriptions, callbacks of receipts, log lines. With an
// executor (Options::deliver_on) handlers and callbacks go there instead and the thread only writes the log.
// It is woken once per turn of the loop, not per event. A handler that does not return holds up only this
// peer's subscriptions; at the end such a thread is left behind.
#pragma once

#include "node/engine/base/ports.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <span>
#include <vector>

namespace boato {

class LoopLender;
class SharedWait;

class DeliveryThread final : public Deliverer, public std::enable_shared_from_this<DeliveryThread> {
 public:
  using Executor = std::function<void(Task)>;

  explicit DeliveryThread(Executor executor) : executor_{std::move(executor)} {}
  void start();
  // Lets what is queued run until `deadline`, then ends. Waits for a handler that runs, but not beyond.
  void stop(std::chrono::steady_clock::time_point deadline);

  // Any thread. Callbacks and handlers keep their own order each.
  void post(Task callback) override;
  // Like post(), but the callback is never dropped. stop() runs those that the thread has not reached, and
  // later ones run at once.
  void post_completion(Task callback) override;
  void post_log(Task line) override;
  void schedule(std::span<const std::shared_ptr<SubscriptionState>> subscriptions) override;
  void let_handlers_run(ChangeSignal& changes, const std::function<bool()>& done, Duration within) override;

  // The loop thread runs the subscriptions with SubscribeOptions::on_loop, until it leaves them to this one.
  [[nodiscard]] bool has_loop_handlers() const { return has_loop_handlers_; }
  void run_loop_handlers();
  void end_loop_handlers();
  // Between handlers, the thread reads the sockets of this loop. end_loop_handlers() ends that.
  void assist(LoopLender& loop);

  [[nodiscard]] bool has_executor() const { return static_cast<bool>(executor_); }
  // Whether the calling thread is in a handler or callback of this peer.
  [[nodiscard]] bool in_own_handler() const;

 private:
  static constexpr std::size_t log_lines_max = 4096;  // waiting; what comes on top is dropped
  void run();
  [[nodiscard]] bool read_sockets(std::unique_lock<std::mutex>& lock);
  void unlock_and_wake(std::unique_lock<std::mutex>& lock);
  void run_completions(std::unique_lock<std::mutex>& lock);
  void call(const Task& task) const noexcept;
  [[nodiscard]] bool deliver(SubscriptionState& subscription) const noexcept;

  const Executor executor_;
  std::mutex mutex_;
  std::condition_variable work_, ended_;
  std::vector<Task> tasks_;  // guarded by mutex_, as all below
  std::deque<Task> completions_;
  std::vector<Task> log_;
  std::vector<std::shared_ptr<SubscriptionState>> ready_, ready_on_loop_;
  std::atomic<bool> has_loop_handlers_{false};
  LoopLender* loop_ = nullptr;
  std::shared_ptr<const SharedWait> shared_wait_;
  bool is_deputy_ = false;
  std::atomic<bool> awaits_sockets_{false};
  bool loop_has_ended_ = false;
  bool started_ = false, stopping_ = false, has_ended_ = false;
  std::chrono::steady_clock::time_point give_up_{};
};

}  // namespace boato
