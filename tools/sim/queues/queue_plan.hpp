// SPDX-License-Identifier: Apache-2.0
// The queues of a simulated world, their load, and the faults around them.
#pragma once

#include "overlay/queue/config.hpp"
#include "overlay/queue/settings.hpp"
#include "tools/sim/runner/scenario.hpp"

namespace boato::sim {

struct QueueSpec {
  std::string name;
  queue::Settings settings{};
  Durability durability = Durability::memory;
  std::uint32_t replicas = 3;
  Duration put_every{};  // at each producer; 0: there are none
  Duration workers_from{};
  std::string next{};      // the target of ack_and_put; empty: none
  bool fed = false;        // it is bound to a topic
  bool contested = false;  // two peers create it at the same moment
};

// A replica of the queue crashes and starts again, so that it must restore a checkpoint.
struct ReplicaRestart {
  Duration at{}, down_for{};
  std::size_t queue = 0;
};

struct QueuePlan {
  static constexpr Duration create_at = std::chrono::seconds{6};

  Scenario scenario;  // it has no topics; producers stop and workers behave after its `duration`
  queue::Config config;
  std::vector<QueueSpec> queues;
  std::vector<ReplicaRestart> restarts;
  double user_share = 1;  // of the peers that produce for a queue, and of those that work on it
};

// Adds queues to the network and the faults of a drawn scenario.
[[nodiscard]] QueuePlan with_queues(Scenario scenario, std::uint64_t seed);
// A fixed world that uses every rule of the queues, and in which no queue may lose a message.
[[nodiscard]] QueuePlan queue_scene();

[[nodiscard]] std::string to_text(const QueuePlan& plan);

}  // namespace boato::sim
