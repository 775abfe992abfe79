// SPDX-License-Identifier: Apache-2.0
// The calls that take a name which may stand for several partitions. Peer documents their errors.
#pragma once

#include "node/engine/api/calls.hpp"
#include "node/util/partition_layout.hpp"

#include <optional>
#include <string>

namespace boato {

// It asks the neighbours unless the name or its first partition is declared. Errors: those of
// look_up_topic().
ApiCall<PartitionLayout> look_up_partitions(PeerCommon& peer, std::string name, Duration within);

ApiCall<Topic> open_name_call(PeerCommon& peer, std::string name, std::optional<Contract> contract,
                              Duration within);
ApiCall<Topic> find_name_call(PeerCommon& peer, std::string name, Duration within);
ApiCall<Topic> declare_partitions_call(PeerCommon& peer, std::string name, std::uint32_t count,
                                       Contract contract, Duration within);
ApiCall<void> remove_name_call(PeerCommon& peer, std::string name);
ApiCall<Subscription> subscribe_name_call(PeerCommon& peer, std::string pattern, SubscribeOptions options,
                                          std::function<void(const Item&)> handler);
ApiCall<void> forget_name_call(PeerCommon& peer, std::string name, std::string durable, Duration within);

}  // namespace boato
