// SPDX-License-Identifier: Apache-2.0
// Compare-and-set on one key of a compacted topic. The event names the number that follows the publisher's
// read. The leader gives it the next number instead if no event since then has its key.
#pragma once

#include "overlay/core/base/peer_context.hpp"
#include "overlay/core/base/topic_state.hpp"

namespace boato {

// Gives the voter of a compacted topic its resolver. An update of the contract can make a topic compacted.
void resolve_key_conditions(const PeerContext& peer, TopicState& topic);

}  // namespace boato
