// SPDX-License-Identifier: Apache-2.0
// Keeps the stop of a peer from costing a topic its quorum. If too few other replicas are up, the stopping
// peer has those that are down replaced by spare nodes. If none is down, it has itself replaced.
#pragma once

#include "overlay/core/fleet/stop_risk.hpp"
#include "overlay/core/replicas/catch_up_survey.hpp"
#include "overlay/core/replicas/replica_placer.hpp"

#include <map>
#include <optional>
#include <vector>

namespace boato {

class StopGuard {
 public:
  StopGuard(PeerContext& peer, TopicTable& topics, const ReplicaPlacer& placer, CatchUpSurvey& survey)
      : peer_{peer}, topics_{topics}, placer_{placer}, survey_{survey} {}

  // Prepares the stop of this peer. Call it until no risk may end, or until time is up.
  [[nodiscard]] std::vector<StopRisk> advance(Time now);
  // The topics that a stop of any node would endanger, by the answers that have arrived since `since`.
  [[nodiscard]] std::vector<StopRisk> check(Time now, const PeerId& node, Time since);

  // Why the other replicas may be unable to fill an empty store of this node. Call it repeatedly.
  [[nodiscard]] std::optional<std::string> obstacle_to_refill(Time now, Time since);

 private:
  // What this peer has last proposed for a topic.
  struct Rescue {
    std::uint64_t replaces = 0;  // the number of a configuration
    wire::ReplicaSet replicas{};
    std::size_t available = 0;  // of these replicas, at the time of the proposal
    Duration pause{};           // after a refusal
    Time retry_at{};
  };

  [[nodiscard]] std::optional<StopRisk> risk_without(Time now, const TopicRecord& record, const PeerId& node,
                                                     Time since);
  [[nodiscard]] bool stays_up(const PeerId& replica) const;
  [[nodiscard]] std::optional<wire::ReplicaSet> rescue(Time now, const TopicRecord& record) const;
  [[nodiscard]] std::size_t count_available(const TopicRecord& record,
                                            const wire::ReplicaSet& proposed) const;

  PeerContext& peer_;
  TopicTable& topics_;
  const ReplicaPlacer& placer_;
  CatchUpSurvey& survey_;
  Time began_ = never;
  std::map<TopicTag, Rescue> rescued_;
};

}  // namespace boato
