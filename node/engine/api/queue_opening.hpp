// SPDX-License-Identifier: Apache-2.0
// The calls that open, list and remove queues. Consumer groups are queues, so Peer::subscribe opens them
// here.
#pragma once

#include "node/engine/api/calls.hpp"

namespace boato {

ApiCall<Queue> queue_by_name_call(PeerCommon& peer, std::string name, std::optional<QueueOptions> options,
                                  Duration within);
ApiCall<void> remove_queue_call(PeerCommon& peer, std::string name);
ApiCall<std::vector<QueueInfo>> list_queues_call(PeerCommon& peer);

// The queue of a consumer group. `where` is a canonical predicate.
[[nodiscard]] std::string group_queue_name(std::string_view group, std::string_view pattern,
                                           std::string_view where);
// The pattern is valid, and options.group is set.
ApiCall<Subscription> join_consumer_group(PeerCommon& peer, const std::string& pattern,
                                          const SubscribeOptions& options,
                                          std::function<void(const Item&)> handler);

}  // namespace boato
