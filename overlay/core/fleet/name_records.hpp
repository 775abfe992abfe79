// SPDX-License-Identifier: Apache-2.0
// What the proposer and the voters of a decision read from the directory and the register about a name.
#pragma once

#include "overlay/core/base/peer_context.hpp"
#include "overlay/fleet/electorate.hpp"

#include <string_view>

namespace boato {

// The register has storage nodes, and none of them was ever admitted.
[[nodiscard]] bool has_only_joining_nodes(const NodeRegister& nodes);

// The storage nodes that may be replicas of the name decide about it.
[[nodiscard]] Electorate topic_electorate(Time now, const PeerContext& peer, std::string_view name);
[[nodiscard]] Electorate node_electorate(Time now, const PeerContext& peer, const PeerId& node);
// The live record of the name first, and then its newest other records.
[[nodiscard]] wire::NameRecords records_of_name(const Directory& directory, std::string_view name);
// Fetches those of another peer's records that differ from this peer's.
void fetch_records(Time now, PeerContext& peer, const LinkInfo& from, const wire::NameRecords& records);
[[nodiscard]] bool is_declared(const Directory& directory, std::string_view name);
// The first life of the name in which a new topic with replicas would be neither a second one nor removed.
[[nodiscard]] std::uint64_t first_free_life(const Directory& directory, std::string_view name);

}  // namespace boato
