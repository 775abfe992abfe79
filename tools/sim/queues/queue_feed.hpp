// SPDX-License-Identifier: Apache-2.0
// The source of a bound queue at one process. Some processes publish to it, and any other does so if they
// have stopped. A process that keeps a replica of the queue subscribes beside its binding. What that
// subscription gets must be in the queue once the keeper has finished its intake.
#pragma once

#include "overlay/queue/keeper.hpp"
#include "tools/sim/process/program.hpp"
#include "tools/sim/queues/queue_stage.hpp"

namespace boato::sim {

class QueueFeed final : public Program {
 public:
  static constexpr std::string_view predicate = "wanted = 1";
  [[nodiscard]] static std::string topic_of(const QueueSpec& spec) { return "feed/" + spec.name; }

  QueueFeed(QueueStage& stage, PeerCommon& peer, std::size_t queue, Rng rng)
      : Program{peer}, stage_{stage}, queue_{queue}, publishes_{rng.chance(stage.plan.user_share / 2)} {}

  Async<> run() override;

 private:
  // Null unless this process has a keeper whose binding is in place.
  [[nodiscard]] queue::Keeper* bound_keeper() const;
  // It returns when that keeper ends.
  Async<> follow_intake();
  Async<> publish();

  QueueStage& stage_;
  const std::size_t queue_;
  const QueueSpec& spec_ = stage_.plan.queues[queue_];
  const bool publishes_;
  std::vector<MessageId> witnessed_;  // since the last tick
};

}  // namespace boato::sim
