// SPDX-License-Identifier: Apache-2.0
// The little of a peer's state that its log follows. It is much cheaper to collect than the topic views.
#pragma once

#include "overlay/base/strong.hpp"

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
  std::map<TopicTag, Leadership> sequencers;  // of the topics in which this peer votes
};

[[nodiscard]] VitalSigns vital_signs(const TopicTable& topics);

}  // namespace boato
