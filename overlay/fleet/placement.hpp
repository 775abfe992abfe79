// SPDX-License-Identifier: Apache-2.0
// Chooses the replicas of a topic among storage nodes: distinct sites first, then distinct addresses, then
// the nodes with the fewest replicas.
#pragma once

#include "overlay/wire/replica_set.hpp"

#include <compare>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace boato {

struct StorageHost {
  // A worse standing is chosen only if the better ones do not suffice.
  enum class Standing : std::uint8_t {
    up,
    relayed,   // It accepts no connections.
    unlisted,  // It runs an older release, which does not say whether it is a node or a program.
    down,      // It can be a first replica, but not a new one.
    unfit,     // It is listed only because it is a replica already.
  };
  PeerId id;
  Standing standing{};
  std::string_view site;
  std::uint64_t address = 0;
  std::size_t load = 0;  // its number of replicas
};

// The replicas in `stay` come first. The result has at most `wanted` replicas.
[[nodiscard]] std::vector<PeerId> place_replicas(const TopicId& topic, std::span<const StorageHost> hosts,
                                                 std::size_t wanted, std::span<const PeerId> stay,
                                                 StorageHost::Standing worst);

// The host that should take the replica of `from`, if a move is worth its cost. `hosts` must list `from`.
[[nodiscard]] std::optional<PeerId> better_host(std::span<const StorageHost> hosts,
                                                const wire::ReplicaSet& replicas, const PeerId& from);

}  // namespace boato
