// SPDX-License-Identifier: Apache-2.0
// Compare-and-set on one key of a compacted topic. The event names the number that follows the publisher's
// read. The leader gives it the next number instead if no event since then has its key.
#pragma once

#include "overlay/core/base/topic_state.hpp"

namespace boato {

// The OrderLog::ConditionResolver of a compacted topic. It keeps the condition if the cache lacks an event.
[[nodiscard]] std::uint64_t resolve_key_condition(const PeerContext& peer, const TopicState& topic,
                                                  const StreamKey& stream, const wire::Condition& condition);

}  // namespace boato
