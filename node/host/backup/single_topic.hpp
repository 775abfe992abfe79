// SPDX-License-Identifier: Apache-2.0
// A restore handles each partition as a topic of its own. These calls omit the partitions under a name.
#pragma once

#include "node/engine/api/subscribing.hpp"
#include "node/engine/api/topic_calls.hpp"
#include "node/host/api/peer_impl.hpp"

namespace boato {

inline Result<void> remove_single_topic(Peer& peer, const std::string& name) {
  PeerCommon& common = *PeerAccess::impl(peer).common;
  return await_call(common, remove_topic_call(common, name));
}

inline Result<void> forget_in_single_topic(Peer& peer, const std::string& name, std::string_view cursor) {
  PeerCommon& common = *PeerAccess::impl(peer).common;
  return await_call(common, forget_call(common, name, std::string{cursor}, std::chrono::seconds{10}));
}

}  // namespace boato
