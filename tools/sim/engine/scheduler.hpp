// SPDX-License-Identifier: Apache-2.0
// The virtual clock of a world, and everything that is planned on it. World::run_until takes the entries and
// passes each to the class that handles it.
#pragma once

#include "tools/sim/engine/event_heap.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

namespace boato::sim {

class Scheduler {
 public:
  [[nodiscard]] Time now() const { return now_; }
  void advance_to(Time time) { now_ = time; }
  [[nodiscard]] EventHeap& heap() { return heap_; }
  [[nodiscard]] const EventHeap& heap() const { return heap_; }

  // A time in the past stands for the current time.
  void plan(Time when, Happening what, std::size_t subject) {
    heap_.plan(std::max(when, now_), what, static_cast<std::uint32_t>(subject));
  }
  // Calls `action` between the steps of peers.
  void at(Time when, std::function<void()> action) {
    plan(when, Happening::action, actions_.size());
    actions_.push_back(std::move(action));
  }
  void after(Duration delay, std::function<void()> action) { at(now_ + delay, std::move(action)); }
  // Calls `input`, which returns true if it has called the peer's core. The world then finishes the peer's
  // step. The classes that the Stepper calls use this function, because they cannot call the Stepper.
  void input_at(Time when, std::uint32_t peer, std::function<bool()> input) {
    plan(when, Happening::input, inputs_.size());
    inputs_.emplace_back(peer, std::move(input));
  }

  void run_action(std::uint32_t subject) { std::exchange(actions_[subject], {})(); }
  // Returns the peer whose step must be finished.
  [[nodiscard]] std::optional<std::uint32_t> run_input(std::uint32_t subject) {
    const auto [peer, input] = std::exchange(inputs_[subject], {});
    return input() ? std::optional{peer} : std::nullopt;
  }

 private:
  Time now_{};
  EventHeap heap_;
  std::vector<std::function<void()>> actions_;
  std::vector<std::pair<std::uint32_t, std::function<bool()>>> inputs_;
};

}  // namespace boato::sim
