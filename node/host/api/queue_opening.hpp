// SPDX-License-Identifier: Apache-2.0
// Consumer groups are queues, so Peer::subscribe opens them here.
#pragma once

#include <boato/peer.hpp>

namespace boato {

// The queue of a consumer group. `where` is a canonical predicate.
[[nodiscard]] std::string group_queue_name(std::string_view group, std::string_view pattern,
                                           std::string_view where);
// The pattern is valid, and options.group is set.
[[nodiscard]] Result<Subscription> join_consumer_group(Peer& peer, std::string_view pattern,
                                                       const SubscribeOptions& options,
                                                       std::function<void(const Item&)> handler);

}  // namespace boato
