// SPDX-License-Identifier: Apache-2.0
// The source of a bound queue at one process. Some processes publish to it. A process that keeps a replica of
// the queue subscribes beside its binding: what that subscription gets must reach the queue, unless the
// keeper ends first.
#pragma once

#include "tools/sim/process/program.hpp"
#include "tools/sim/queues/queue_stage.hpp"

namespace boato::sim {

class QueueFeed final : public Program {
 public:
  static constexpr std::string_view predicate = "wanted = 1";
  [[nodiscard]] static std::string topic_of(const QueueSpec& spec) { return "feed/" + spec.name; }

  QueueFeed(const QueueStage& stage, PeerCommon& peer, std::size_t queue, Rng rng)
      : Program{peer}, stage_{stage}, queue_{queue}, publishes_{rng.chance(stage.plan.user_share / 2)} {}

  Async<> run() override;
  // The events that have come since the present keeper was bound.
  [[nodiscard]] const std::vector<MessageId>& witnessed() const { return witnessed_; }

 private:
  [[nodiscard]] bool is_bound() const;
  Async<> publish();

  const QueueStage& stage_;
  const std::size_t queue_;
  const QueueSpec& spec_ = stage_.plan.queues[queue_];
  const bool publishes_;
  std::vector<MessageId> witnessed_;
};

}  // namespace boato::sim
