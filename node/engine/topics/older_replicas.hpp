// SPDX-License-Identifier: Apache-2.0
// Finds out whether a peer of release 0.2.0 or earlier may be a replica. It would not understand the log
// entry of a group of events. Loop thread only.
#pragma once

#include "overlay/effects/link_table.hpp"
#include "overlay/fleet/node_register.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>

namespace boato {

[[nodiscard]] inline bool has_older_replicas(const NodeRegister& nodes, const LinkTable& links) {
  const auto is_older = [](std::uint32_t flags) {
    return (flags & (wire::flag_groups | wire::flag_guest)) == 0;
  };
  const auto is_older_node = [&](const auto& node) {
    return node.second.is_storage_node() && is_older(node.second.flags);
  };
  // Without storage nodes, any peer may be a replica in memory.
  const auto is_older_link = [&](const LinkInfo& link) {
    return is_older(link.flags) && ((link.flags & wire::flag_storage) != 0 || nodes.storage_nodes() == 0);
  };
  return std::ranges::any_of(nodes.all(), is_older_node) || std::ranges::any_of(links.all(), is_older_link);
}

}  // namespace boato
