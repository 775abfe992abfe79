// SPDX-License-Identifier: Apache-2.0
// Closes the holes in a replica's streams that no other replica can fill. A replica acknowledges and numbers
// nothing above a hole, so one would stop its publisher for good.
#pragma once

#include "overlay/core/base/peer_context.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/replica/journal.hpp"

namespace boato {

// Stores the own events that no quorum holds. The publisher resends them only to the other replicas.
void store_unsettled(Time now, PeerContext& peer, TopicState& topic, Journal& journal);

// Skips the holes that the LossJudge declares lost, where later events wait. True: a stream has advanced.
[[nodiscard]] bool skip_lost_holes(Time now, const PeerContext& peer, TopicState& topic);

}  // namespace boato
