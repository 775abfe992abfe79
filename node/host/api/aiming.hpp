// SPDX-License-Identifier: Apache-2.0
// From Target, as applications say it, to the members of a topic that an event names. Any thread but the
// loop's, which is asked.
#pragma once

#include <boato/result.hpp>
#include <boato/topic.hpp>

#include "overlay/wire/batch.hpp"
#include "overlay/wire/target.hpp"

#include <array>

namespace boato {

struct TopicHandle;

using TargetRoom = std::array<std::byte, wire::target_bytes_max>;

// As it stands in the event, which has its attributes already; empty: everybody. Errors: no_such (nobody is
// meant), bad_predicate, too_large, not_allowed (this peer does not know the members), closed.
[[nodiscard]] Result<Bytes> aim(const TopicHandle& topic, const Target& to, const wire::EventView& event,
                                TargetRoom& room);

}  // namespace boato
