// SPDX-License-Identifier: Apache-2.0
// One process as a producer and a worker of one queue. It reports every answer to the oracle. While the world
// has faults, the worker also nacks, releases, extends, stalls and forgets.
#pragma once

#include "tools/sim/process/program.hpp"
#include "tools/sim/queues/queue_stage.hpp"

namespace boato::sim {

class QueueUser final : public Program {
 public:
  QueueUser(const QueueStage& stage, PeerCommon& peer, std::size_t queue, Rng rng)
      : Program{peer}, stage_{stage}, queue_{queue}, rng_{rng} {}

  Async<> run() override;
  // It will put this message, in a way that needs a keeper's verdict.
  void probe(MessageId id) { probe_ = id; }

 private:
  [[nodiscard]] bool produces() const;
  [[nodiscard]] bool works() const;
  // It returns when the queue was removed.
  Async<> use(Queue queue);
  void produce(const Queue& queue);
  void put(const Queue& queue, MessageId id, PutOptions options);
  void on_lease(const Queue& queue, Lease lease);
  Async<> misbehave(Queue queue, Lease lease, MessageId id);
  void acknowledge(Lease& lease, MessageId id);
  [[nodiscard]] Lease::Done report(const Lease& lease, MessageId id, queue::Action action);

  const QueueStage& stage_;
  const std::size_t queue_;
  const QueueSpec& spec_ = stage_.plan.queues[queue_];
  Rng rng_;
  const bool is_producer_ = spec_.put_every > Duration{0} && rng_.chance(stage_.plan.user_share);
  const bool is_worker_ = rng_.chance(stage_.plan.user_share);
  // Such a worker leaves the extensions to its peer.
  const bool is_renewed_ = rng_.chance(0.2);
  const std::uint32_t capacity_ = 1 + static_cast<std::uint32_t>(rng_.below(6));
  std::optional<Queue> next_;  // the target of ack_and_put
  std::size_t puts_in_flight_ = 0;
  MessageId probe_ = 0;
};

}  // namespace boato::sim
