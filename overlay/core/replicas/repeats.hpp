// SPDX-License-Identifier: Apache-2.0
// Compares a batch that arrives again with the events that this replica has under its IDs
// (replica/repeat_check.hpp). It looks in the event cache, and otherwise in the store.
#pragma once

#include "overlay/core/base/peer_context.hpp"

namespace boato {

class RamStore;

// Examines the batch that the topic's multicast has just received. False: the replica must not store it.
[[nodiscard]] bool check_repeat(PeerContext& peer, TopicState& topic, const LinkInfo& from,
                                const RamStore& memory);
void on_repeat_read(PeerContext& peer, TopicState& topic, const StreamSpan& span, const ReadAnswer& answer);

}  // namespace boato
