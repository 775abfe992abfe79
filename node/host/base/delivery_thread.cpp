// SPDX-License-Identifier: Apache-2.0
#include "node/host/base/delivery_thread.hpp"

#include "node/engine/delivery/subscription_state.hpp"
#include "node/host/base/loop_lender.hpp"
#include "node/host/base/shared_wait.hpp"
#include "node/host/base/waits.hpp"

#include <thread>

namespace boato {
namespace {

// After so many turns that bring it no work, the thread leaves the sockets to the loop thread.
constexpr unsigned deputy_turns_max = 8;

thread_local const DeliveryThread* handlers_of = nullptr;

// Nested when an executor runs handlers of two peers inside one another.
class InHandler {
 public:
  explicit InHandler(const DeliveryThread* now) : before_{std::exchange(handlers_of, now)} {}
  ~InHandler() { handlers_of = before_; }
  InHandler(const InHandler&) = delete;
  InHandler& operator=(const InHandler&) = delete;

 private:
  const DeliveryThread* before_;
};

}  // namespace

void DeliveryThread::start() {
  const std::lock_guard lock{mutex_};
  std::thread{[self = shared_from_this()] { self->run(); }}.detach();
  started_ = true;
}

void DeliveryThread::stop(std::chrono::steady_clock::time_point deadline) {
  std::unique_lock lock{mutex_};
  if (!started_) return;
  stopping_ = true;
  give_up_ = deadline;
  work_.notify_all();
  if (in_own_handler()) return;
  ended_.wait_until(lock, deadline + std::chrono::milliseconds{100}, [this] { return has_ended_; });
  run_completions(lock);
}

// They are taken one by one, so that stop() finds the rest if one of them does not return.
void DeliveryThread::run_completions(std::unique_lock<std::mutex>& lock) {
  for (std::size_t left = completions_.size(); left > 0 && !completions_.empty(); --left) {
    Task callback = std::move(completions_.front());
    completions_.pop_front();
    lock.unlock();
    call(std::exchange(callback, nullptr));
    lock.lock();
  }
}

bool DeliveryThread::in_own_handler() const { return handlers_of == this; }

void DeliveryThread::call(const Task& task) const noexcept {
  const InHandler scope{this};
  task();
}

bool DeliveryThread::deliver(SubscriptionState& subscription) const noexcept {
  const InHandler scope{this};
  return subscription.run();
}

void DeliveryThread::post(Task callback) {
  if (executor_) {
    executor_([self = shared_from_this(), task = std::move(callback)] { self->call(task); });
    return;
  }
  std::unique_lock lock{mutex_};
  if (has_ended_) return;
  tasks_.push_back(std::move(callback));
  unlock_and_wake(lock);
}

void DeliveryThread::post_completion(Task callback) {
  std::unique_lock lock{mutex_};
  const bool stopping = stopping_;
  if (!stopping && !executor_) {
    completions_.push_back(std::move(callback));
    return unlock_and_wake(lock);
  }
  lock.unlock();
  stopping ? call(callback) : post(std::move(callback));
}

void DeliveryThread::post_log(Task line) {
  std::unique_lock lock{mutex_};
  if (has_ended_ || log_.size() >= log_lines_max) return;
  log_.push_back(std::move(line));
  unlock_and_wake(lock);
}

void DeliveryThread::schedule(std::span<const std::shared_ptr<SubscriptionState>> subscriptions) {
  if (subscriptions.empty()) return;
  std::vector<std::shared_ptr<SubscriptionState>> for_executor;
  std::unique_lock lock{mutex_};
  for (const auto& subscription : subscriptions) {
    if (subscription->options().on_loop && !loop_has_ended_)
      ready_on_loop_.push_back(subscription);
    else if (executor_)
      for_executor.push_back(subscription);
    else if (!has_ended_)
      ready_.push_back(subscription);
  }
  has_loop_handlers_ = !ready_on_loop_.empty();
  if (has_loop_handlers_) loop_ = nullptr;  // The loop thread must read the sockets for these handlers.
  if (ready_.empty())
    lock.unlock();
  else
    unlock_and_wake(lock);
  for (const auto& subscription : for_executor) {
    executor_([self = shared_from_this(), subscription] {
      while (self->deliver(*subscription)) {
      }
    });
  }
}

void DeliveryThread::let_handlers_run(ChangeSignal& changes, const std::function<bool()>& done,
                                      Duration within) {
  if (!in_own_handler()) ChangeWait{changes}.until(done, steady_after(within));
}

void DeliveryThread::run_loop_handlers() {
  std::unique_lock lock{mutex_};
  auto ready = std::exchange(ready_on_loop_, {});
  has_loop_handlers_ = false;
  lock.unlock();
  std::erase_if(ready, [this](const auto& subscription) { return !deliver(*subscription); });
  schedule(ready);
}

void DeliveryThread::end_loop_handlers() {
  std::unique_lock lock{mutex_};
  loop_has_ended_ = true;
  loop_ = nullptr;
  if (is_deputy_) shared_wait_->wake_deputy();
  ended_.wait(lock, [this] { return !is_deputy_; });
  shared_wait_.reset();
  const auto ready = std::exchange(ready_on_loop_, {});
  lock.unlock();
  schedule(ready);
}

void DeliveryThread::assist(LoopLender& loop) {
  const std::lock_guard lock{mutex_};
  loop_ = &loop;
}

// The woken thread would block on the lock.
void DeliveryThread::unlock_and_wake(std::unique_lock<std::mutex>& lock) {
  const auto wait = awaits_sockets_.exchange(false) ? shared_wait_ : nullptr;
  lock.unlock();
  if (wait)
    wait->wake_deputy();
  else
    work_.notify_one();
}

// Waits for the sockets or for work, and does one turn of the loop. False: it has done none.
bool DeliveryThread::read_sockets(std::unique_lock<std::mutex>& lock) {
  LoopLender* const loop = loop_;
  if (loop && !shared_wait_) shared_wait_ = loop->share_wait();
  if (!loop || !shared_wait_) return false;
  const SharedWait& wait = *shared_wait_;
  awaits_sockets_ = is_deputy_ = true;
  lock.unlock();
  bool has_read = false;
  wait.wait_as_deputy([&] { has_read = awaits_sockets_.exchange(false) && loop->read_sockets(); });
  lock.lock();
  awaits_sockets_ = is_deputy_ = false;
  if (loop_has_ended_) ended_.notify_all();
  return has_read;
}

void DeliveryThread::run() {
  unsigned turns_left = 0;
  std::vector<Task> tasks, log;
  std::vector<std::shared_ptr<SubscriptionState>> ready, again;
  std::unique_lock lock{mutex_};
  for (;;) {
    const auto has_work = [this] {
      return !tasks_.empty() || !completions_.empty() || !log_.empty() || !ready_.empty();
    };
    while (turns_left > 0 && !stopping_ && !has_work()) turns_left = read_sockets(lock) ? turns_left - 1 : 0;
    work_.wait(lock, [&] { return stopping_ || has_work(); });
    if (stopping_ && (!has_work() || std::chrono::steady_clock::now() >= give_up_)) break;
    run_completions(lock);
    tasks.swap(tasks_);
    log.swap(log_);
    ready.swap(ready_);
    if (!ready.empty() || !tasks.empty()) turns_left = deputy_turns_max;
    lock.unlock();

    for (const Task& line : log) call(line);
    for (const Task& task : tasks) call(task);
    for (auto& subscription : ready)
      if (deliver(*subscription)) again.push_back(std::move(subscription));
    tasks.clear();
    log.clear();
    ready.clear();

    lock.lock();
    for (auto& subscription : again) ready_.push_back(std::move(subscription));
    again.clear();
  }
  has_ended_ = true;
  // What was not handed out goes while nobody holds the lock: destructors may be user code.
  tasks.swap(tasks_);
  ready.swap(ready_);
  ended_.notify_all();
  lock.unlock();
}

}  // namespace boato
