// SPDX-License-Identifier: Apache-2.0
// Finishes the steps of the peers, and runs their timers. A step is one input to a core, followed by
// finish_step. This class checks one rule:
//   clock   A peer does not set its timer for the same instant again and again.
#pragma once

#include "tools/sim/world/effect_sink.hpp"

#include <cstdint>
#include <vector>

namespace boato::sim {

class Stepper {
 public:
  explicit Stepper(const EffectTargets& targets) : targets_{targets}, cluster_{targets.cluster} {}

  // Call it after each call of a core's handlers. It carries out the effects, runs the application, and sets
  // the timer.
  void finish_step(const SimPeer& peer);

  [[nodiscard]] const EffectTargets& targets() const { return targets_; }
  void on_timer(const SimPeer& peer);
  // Plans a wake-up at the peer's next deadline, unless an earlier one is planned.
  void set_timer(const SimPeer& peer);
  // Call it when a process starts or resumes. The planned wake-ups become stale.
  void clear_timer(const SimPeer& peer);

  // Loads the data for the next entries of the heap into the processor's cache.
  void prefetch() const;

 private:
  struct Timer {
    Time due = never;  // A wake-up at any other time is stale.
    Time last_wake{};
    std::uint32_t repeats = 0;  // It counts the further wake-ups at last_wake.
  };

  void drain(const SimPeer& peer);
  void plan_wake(const SimPeer& peer, Time when);

  EffectTargets targets_;
  Cluster& cluster_;
  std::vector<Timer> timers_;  // by peer
  std::uint64_t steps_ = 0;
};

}  // namespace boato::sim
