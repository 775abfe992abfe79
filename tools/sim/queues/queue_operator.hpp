// SPDX-License-Identifier: Apache-2.0
// The operator of a world with queues. It creates them, notes which ones have lost their majority, and
// recovers those after the faults. Then it checks the rule `drain`: every queue empties, takes a message from
// every process, and ends with a short log and equal keepers.
#pragma once

#include "overlay/queue/keeper.hpp"
#include "tools/sim/queues/queue_process.hpp"

namespace boato::sim {

class QueueOperator {
 public:
  // It must outlive the running of the world.
  QueueOperator(World& world, const QueuePlan& plan, QueueOracle& oracle, Rng rng);
  QueueOperator(const QueueOperator&) = delete;
  QueueOperator& operator=(const QueueOperator&) = delete;
  ~QueueOperator() = default;

 private:
  struct Probes {
    std::vector<MessageId> ids;
    Time next_at{};
  };
  struct Replicas {
    TopicTag tag;
    wire::ReplicaSet set;
  };
  struct Watch {
    bool created = false;
    std::weak_ptr<void> creation{};  // It lasts while a peer is creating the queue.
    Time repaired_at{};
    std::map<std::uint32_t, Probes> probes;  // by peer
    std::optional<Replicas> replicas{};      // as last seen; no running peer may know them
  };

  [[nodiscard]] const TopicRecord* record_at(std::uint32_t peer, std::size_t queue) const;
  [[nodiscard]] const TopicRecord* any_record(std::size_t queue) const;
  // Null if the peer keeps no replica of the queue.
  [[nodiscard]] queue::Keeper* keeper_at(std::uint32_t peer, std::size_t queue) const;
  // The running peer with this ID.
  [[nodiscard]] std::optional<std::uint32_t> running(const PeerId& id) const;
  [[nodiscard]] bool has_copy(const PeerId& replica, std::size_t queue, TopicTag tag) const;
  void excuse_without_majority(std::size_t queue, const Replicas& replicas);
  void note_lost_majorities();

  [[nodiscard]] ProgramList launch(PeerCommon& api, std::uint32_t peer);
  void look();
  void create(std::size_t queue);
  void restart_replica(const ReplicaRestart& restart);
  void repair(std::size_t queue);
  void forget_lost_nodes();
  // Empty if the queue is drained; otherwise the reason.
  [[nodiscard]] std::string why_not_drained(std::size_t queue) const;
  // Returns a process none of whose probes has gone through yet.
  std::optional<std::uint32_t> probe(std::size_t queue);
  void judge_end(std::size_t queue);

  World& world_;
  const QueuePlan& plan_;
  QueueOracle& oracle_;
  QueueStage stage_{world_, plan_, oracle_};
  Rng rng_;
  std::map<std::uint32_t, QueueProcess*> processes_;
  std::vector<Watch> watches_;
};

}  // namespace boato::sim
