// SPDX-License-Identifier: Apache-2.0
// What the programs and the operator of a world with queues share.
#pragma once

#include "tools/sim/queues/queue_oracle.hpp"
#include "tools/sim/world/world.hpp"

namespace boato::sim {

struct QueueStage {
  World& world;
  const QueuePlan& plan;
  QueueOracle& oracle;
  bool is_resting = false;               // Every queue has drained, so the workers stop.
  std::map<std::size_t, Time> fed_at{};  // by queue: when its source last got an event

  [[nodiscard]] bool has_faults() const { return world.now() < Time{plan.scenario.duration}; }
};

inline constexpr Duration queue_call_within =
    std::chrono::seconds{30};  // for a creation on the slowest links

}  // namespace boato::sim
