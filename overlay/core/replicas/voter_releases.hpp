// SPDX-License-Identifier: Apache-2.0
// What a topic may do depends on the releases of its voters.
#pragma once

#include "overlay/core/base/peer_context.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>

namespace boato {

// Whether these voters have the flag, and so do all nodes that could replace one.
[[nodiscard]] inline bool all_voters_have(const PeerContext& peer, const wire::ReplicaSet& voters,
                                          std::uint32_t flag) {
  const auto has_flag = [&](const PeerId& id) {
    if (id == peer.self.id) return (peer.self.flags & flag) != 0;
    if (const LinkInfo* link = peer.links.find(id)) return (link->flags & flag) != 0;
    const NodeEntry* node = peer.nodes.find(id);
    return node && (node->flags & flag) != 0;
  };
  return std::ranges::all_of(voters.voters(), has_flag) &&
         std::ranges::all_of(peer.nodes.all(), [&](const auto& node) {
           return !node.second.is_storage_node() || has_flag(node.first);
         });
}

[[nodiscard]] inline std::size_t ordered_streams_max(const PeerContext& peer, const TopicState& topic) {
  const SequencerConfig& config = peer.config.sequencer;
  return topic.on_disk() && all_voters_have(peer, topic.replication->set, wire::flag_indexes)
             ? config.disk_streams_max
             : config.streams_max;
}

}  // namespace boato
