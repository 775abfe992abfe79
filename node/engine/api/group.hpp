// SPDX-License-Identifier: Apache-2.0
// The calls of a Group. Peer documents their errors.
#pragma once

#include <boato/group.hpp>

#include "node/engine/api/calls.hpp"

namespace boato {

ApiCall<void> create_group_call(PeerCommon& peer, std::string name, GroupOptions options);
ApiCall<void> destroy_group_call(PeerCommon& peer, std::string name);
ApiCall<Topic> open_group_call(PeerCommon& peer, std::string name);
// The group must be open. The result is polled, and has had its `ready`.
ApiCall<Subscription> join_group_call(PeerCommon& peer, std::string name, Duration within);

}  // namespace boato
