// SPDX-License-Identifier: Apache-2.0
// The engine's clock, waker and store for one thread that JavaScript drives.
#pragma once

#include "node/engine/base/ports.hpp"
#include "node/engine/delivery/subscription_state.hpp"
#include "node/wasm/platform/imports.hpp"

#include <chrono>
#include <deque>

namespace boato::wasm {

class LeafClock final : public ClockPort {
 public:
  [[nodiscard]] Time now() const override { return Time{since_epoch<std::chrono::steady_clock>()}; }
  [[nodiscard]] std::uint64_t wall_us() const override {
    return static_cast<std::uint64_t>(since_epoch<std::chrono::system_clock>().count());
  }

 private:
  template <class Source>
  static Duration since_epoch() {
    return std::chrono::duration_cast<Duration>(Source::now().time_since_epoch());
  }
};

// Tells JavaScript when the subscription with this handle has items.
class LeafFlag final : public ReadyFlag {
 public:
  void raise() override {
    if (count_++ == 0 && handle_ != 0) js::has_items(handle_);
  }
  void lower() override { --count_; }
  [[nodiscard]] int descriptor() const override { return -1; }

  void set_handle(std::uint32_t handle) { handle_ = handle; }
  [[nodiscard]] bool is_up() const { return count_ > 0; }

 private:
  std::uint32_t handle_ = 0;
  int count_ = 0;
};

// Runs tasks in order, including those that they add.
class TaskList {
 public:
  void add(std::function<void()> task) { tasks_.push_back(std::move(task)); }
  void run() {
    while (!tasks_.empty()) {
      const std::function<void()> task = std::move(tasks_.front());
      tasks_.pop_front();
      task();
    }
  }

 private:
  std::deque<std::function<void()>> tasks_;
};

class LeafWaker final : public WakerPort {
 public:
  bool post(Task task) override {
    if (has_ended_) return false;
    tasks_.add(std::move(task));
    wake();
    return true;
  }
  void wake() override { is_woken_ = true; }
  [[nodiscard]] std::shared_ptr<ReadyFlag> make_flag() override { return std::make_shared<LeafFlag>(); }

  [[nodiscard]] bool is_woken() const { return is_woken_; }
  void run_tasks() {
    tasks_.run();
    is_woken_ = false;
  }
  void end() { has_ended_ = true; }

 private:
  TaskList tasks_;
  bool is_woken_ = false, has_ended_ = false;
};

class LeafDeliverer final : public Deliverer {
 public:
  void post(Task callback) override { tasks_.add(std::move(callback)); }
  void post_completion(Task callback) override { post(std::move(callback)); }
  void post_log(Task line) override { post(std::move(line)); }
  void schedule(std::span<const std::shared_ptr<SubscriptionState>> subscriptions) override {
    for (const auto& subscription : subscriptions)
      post([this, subscription] {
        if (subscription->run()) schedule({&subscription, 1});
      });
  }

  void run() { tasks_.run(); }

 private:
  TaskList tasks_;
};

// The core of a leaf without an outbox neither persists nor reads.
class NoStore final : public StorePort {
 public:
  void persist(Persist&& /*batch*/) override {}
  void read(const ReadWish& /*wish*/) override {}
  [[nodiscard]] bool lacks_room() const override { return false; }
  bool store_state(Time /*now*/) override { return false; }
  [[nodiscard]] bool has_tried_to_store(std::uint64_t /*revision*/) const override { return true; }
  [[nodiscard]] std::optional<Error> catalog_failure() const override { return std::nullopt; }
  Result<void> store_rules(std::string_view /*content*/) override { return {}; }
  Result<void> append_rules(std::string_view /*content*/) override { return {}; }
};

}  // namespace boato::wasm
