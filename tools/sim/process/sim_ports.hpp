// SPDX-License-Identifier: Apache-2.0
// The ports of an Engine in a simulated world.
#pragma once

#include "node/engine/base/engine_observer.hpp"
#include "tools/sim/world/effect_sink.hpp"

#include <deque>
#include <vector>

namespace boato::sim {

class SimClock final : public ClockPort {
 public:
  explicit SimClock(const PeerClock& clock) : clock_{clock} {}
  [[nodiscard]] Time now() const override { return clock_.now(); }
  [[nodiscard]] std::uint64_t wall_us() const override { return clock_.wall_us(); }

 private:
  const PeerClock& clock_;
};

class SimFlag final : public ReadyFlag {
 public:
  void raise() override { ++count_; }
  void lower() override { BOATO_CHECK(count_-- > 0); }
  [[nodiscard]] int descriptor() const override { return -1; }
  [[nodiscard]] bool is_up() const { return count_ > 0; }

 private:
  std::uint64_t count_ = 0;
};

// Queues the engine's tasks until its next turn.
class SimWaker final : public WakerPort {
 public:
  bool post(Task task) override;
  void wake() override { is_woken_ = true; }
  [[nodiscard]] std::shared_ptr<ReadyFlag> make_flag() override;

  [[nodiscard]] bool is_woken() const { return is_woken_; }
  void run_tasks();
  // Drops the tasks, and refuses further ones.
  void end();

 private:
  std::vector<Task> tasks_;
  bool is_woken_ = false, has_ended_ = false;
};

// Queues the program's handlers and callbacks, which run between turns.
class SimDeliverer final : public Deliverer {
 public:
  void post(Task callback) override {
    if (!has_ended_) tasks_.push_back(std::move(callback));
  }
  void post_completion(Task callback) override { post(std::move(callback)); }
  void post_log(Task line) override { post(std::move(line)); }
  void schedule(std::span<const std::shared_ptr<SubscriptionState>> subscriptions) override;

  void run();
  // The process has died, so nothing of its program runs any more.
  void end();

 private:
  std::deque<Task> tasks_;
  bool has_ended_ = false;
};

// A simulated link has no queue of its own, and ends with its process.
class SimLinks final : public NetworkPort {
 public:
  explicit SimLinks(const EffectSink& sink) : sink_{sink} {}
  void send(Time /*now*/, LinkId link, Flow flow, Bytes envelope, EventRef body) override {
    sink_.on_send(link, flow, envelope, std::move(body));
  }
  void dial(Time /*now*/, const DialWish& wish) override { sink_.on_dial(wish); }
  void close(Time /*now*/, LinkId link, CloseReason why) override { sink_.on_close(link, why); }
  void flush(Time /*now*/) override {}
  bool report(Time /*now*/) override { return false; }
  void stop_accepting() override {}
  [[nodiscard]] bool flushed() const override { return true; }
  void close_all(Time /*now*/, CloseReason /*why*/) override {}
  [[nodiscard]] bool has_links() const override { return false; }

 private:
  EffectSink sink_;
};

// DataFolders saves the catalog, the register and the rules after each step.
class SimStore final : public StorePort {
 public:
  SimStore(const EffectTargets& targets, const SimPeer& peer)
      : cluster_{targets.cluster}, peer_{peer}, sink_{targets, peer} {}
  void persist(Persist&& batch) override { sink_.on_persist(std::move(batch)); }
  void read(const ReadWish& wish) override { sink_.on_read(wish); }
  [[nodiscard]] bool lacks_room() const override;
  bool store_state(Time /*now*/) override { return false; }
  [[nodiscard]] bool has_tried_to_store(std::uint64_t revision) const override;
  [[nodiscard]] std::optional<Error> catalog_failure() const override { return std::nullopt; }
  Result<void> store_rules(std::string_view /*content*/) override { return {}; }
  Result<void> append_rules(std::string_view /*content*/) override { return {}; }

 private:
  Cluster& cluster_;
  const SimPeer& peer_;
  EffectSink sink_;
};

}  // namespace boato::sim
