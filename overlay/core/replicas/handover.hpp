// SPDX-License-Identifier: Apache-2.0
// Moves all replicas of this peer to other peers, so that the peer can leave for good.
// The peer proposes each change itself. It then waits until the new replicas need nothing more from it.
#pragma once

#include "overlay/core/replicas/handover_step.hpp"
#include "overlay/core/replicas/replica_manager.hpp"

#include <map>
#include <string>
#include <vector>

namespace boato {

class Handover {
 public:
  Handover(PeerContext& peer, TopicTable& topics, ReplicaManager& replicas)
      : peer_{peer}, topics_{topics}, replicas_{replicas} {}

  // Starts or continues the handover. Call it until every step is done. No topic moves while one has no
  // successor.
  [[nodiscard]] std::vector<HandoverStep> advance(Time now);
  // This peer accepts replicas again. Those that it has handed over stay where they are.
  void cancel(Time now);

  void on(const LinkInfo& from, const wire::TransferQuery& message);
  void on(const LinkInfo& from, const wire::TransferDone& message);

 private:
  struct Progress {
    std::size_t replicas_before = 0;
    std::uint64_t configuration = 0;
    std::vector<PeerId> confirmed;
  };
  [[nodiscard]] bool has_successor(const TopicState& topic) const;
  [[nodiscard]] bool confirm(const TopicState& topic, Progress& progress);
  void set_resigning(Time now, bool resigning);

  PeerContext& peer_;
  TopicTable& topics_;
  ReplicaManager& replicas_;
  std::map<TopicTag, Progress> progress_;
};

}  // namespace boato
