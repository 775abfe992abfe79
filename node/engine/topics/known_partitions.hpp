// SPDX-License-Identifier: Apache-2.0
// The partitions of a name, as far as this peer's directory has them. Loop thread only.
#pragma once

#include "node/util/partition_layout.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/peer_core.hpp"

namespace boato {

[[nodiscard]] inline bool is_declared_topic(const PeerCore& core, std::string_view name) {
  const TopicRecord* record = core.directory().find(name);
  return record && !record->implicit;
}

// A topic of the name itself hides the partitions from NAME/0 on if it has replicas. One without them may
// come from a peer that was out of touch, and has stored nothing.
[[nodiscard]] inline PartitionLayout known_partitions(const PeerCore& core, const std::string& name) {
  const auto count_at = [&](std::uint32_t index) {
    const TopicRecord* record = core.directory().find(name + '/' + std::to_string(index));
    return record ? PartitionLayout::count_in(record->contract) : 0;
  };
  const std::uint32_t first = count_at(0);
  const bool split = first > 0;
  const TopicRecord* plain = core.directory().find(name);
  if (split ? plain && !plain->replicas.empty() : !is_declared_topic(core, name)) return {};
  PartitionLayout layout{split ? first : 1, split ? first : 1, split};
  while (count_at(layout.count) > layout.count) layout.count = count_at(layout.count);
  return split || layout.count > 1 ? layout : PartitionLayout{};
}

}  // namespace boato
