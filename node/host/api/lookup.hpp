// SPDX-License-Identifier: Apache-2.0
// Questions about one name in a peer's topic directory.
#pragma once

#include <boato/peer.hpp>

#include "node/util/partition_layout.hpp"

#include <optional>
#include <string_view>

namespace boato {

// The entry of Peer::topics() that has this name, without the cost of the whole list.
[[nodiscard]] std::optional<TopicInfo> find_topic(const Peer& peer, std::string_view name);

// Whether this peer knows a topic of this name, or a prefix topic above it.
[[nodiscard]] bool is_known_name(const Peer& peer, std::string_view name);
// The partitions of a name. With a time above 0, it may ask the neighbours.
[[nodiscard]] PartitionLayout find_partitions(const Peer& peer, const std::string& name,
                                              Duration within = {});
// The name of a node in the register or of a listed device, whether it is up or not. Empty for other peers.
[[nodiscard]] std::string registered_name(const Peer& peer, const PeerId& id);

enum class LookupFor : std::uint8_t { reading, administration };
// Brings the record of a name or of its partitions here, so that the functions above can say that it is
// absent. An error means that they cannot: timeout, no_quorum, closed.
[[nodiscard]] Result<void> fetch_record(const Peer& peer, std::string_view name, LookupFor purpose);

}  // namespace boato
