// SPDX-License-Identifier: Apache-2.0
// The little of a peer's state that its log follows. It is much cheaper to collect than the topic views.
#pragma once

#include "overlay/base/strong.hpp"
#include "overlay/core/replicas/replica_state.hpp"

#include <map>
#include <optional>
#include <set>

namespace boato {

class TopicTable;

struct VitalSigns {
  struct Leadership {
    std::uint64_t epoch = 0, turn = 0;
    std::optional<PeerId> leader;
  };
  std::set<PeerId> suspects;                  // in any roster
  std::map<TopicTag, Leadership> sequencers;  // of the edited topics in which this peer votes
  std::set<TopicTag> suspicious;              // the topics with suspects, and the healing ones
  std::map<TopicTag, ReplicaState> healing;   // the replicas with missing or damaged events
  std::uint64_t seen_edits = 0;
};

// It looks only at the topics that were edited since `before`, or had suspects then.
[[nodiscard]] VitalSigns vital_signs(Time now, const TopicTable& topics, const VitalSigns& before);

}  // namespace boato
