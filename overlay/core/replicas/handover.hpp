// SPDX-License-Identifier: Apache-2.0
// Moves all replicas of this peer to other peers, so that the peer can leave for good.
// The peer proposes each change itself. It then waits until the new replicas need nothing more from it.
#pragma once

#include "overlay/core/replicas/catch_up_survey.hpp"
#include "overlay/core/replicas/handover_step.hpp"
#include "overlay/core/replicas/replica_placer.hpp"

#include <map>
#include <string>
#include <vector>

namespace boato {

class Handover {
 public:
  Handover(PeerContext& peer, TopicTable& topics, const ReplicaPlacer& placer, CatchUpSurvey& survey)
      : peer_{peer}, topics_{topics}, placer_{placer}, survey_{survey} {}

  // Starts or continues the handover. Call it until every step is done. No topic moves while one has no
  // successor.
  [[nodiscard]] std::vector<HandoverStep> advance(Time now);
  // This peer accepts replicas again. Those that it has handed over stay where they are.
  void cancel(Time now);
  // The last call of advance() has found every step done.
  [[nodiscard]] bool is_complete() const { return complete_; }

 private:
  [[nodiscard]] bool has_successor(Time now, const TopicRecord& record) const;
  [[nodiscard]] bool is_confirmed(Time now, const TopicRecord& record);
  void set_resigning(Time now, bool resigning);

  PeerContext& peer_;
  TopicTable& topics_;
  const ReplicaPlacer& placer_;
  CatchUpSurvey& survey_;
  std::map<TopicTag, std::size_t> replicas_before_;
  bool complete_ = false;
};

}  // namespace boato
