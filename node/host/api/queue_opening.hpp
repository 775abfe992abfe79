// SPDX-License-Identifier: Apache-2.0
// Consumer groups are queues, so Peer::subscribe opens them here.
#pragma once

#include "node/host/api/calls.hpp"

namespace boato {

// The queue of a consumer group. `where` is a canonical predicate.
[[nodiscard]] std::string group_queue_name(std::string_view group, std::string_view pattern,
                                           std::string_view where);
// The pattern is valid, and options.group is set.
ApiCall<Subscription> join_consumer_group(PeerCommon& peer, const std::string& pattern,
                                          const SubscribeOptions& options,
                                          std::function<void(const Item&)> handler);

}  // namespace boato
