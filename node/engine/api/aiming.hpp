// SPDX-License-Identifier: Apache-2.0
// From Target, as applications say it, to the members of a topic that an event names. The loop thread is
// asked, unless it is the caller.
#pragma once

#include <boato/result.hpp>
#include <boato/topic.hpp>

#include "overlay/wire/batch.hpp"
#include "overlay/wire/target.hpp"

#include <array>

namespace boato {

struct PublishWaits;
struct TopicHandle;

using TargetRoom = std::array<std::byte, wire::target_bytes_max>;

// As it stands in the event, which has its attributes already; empty: everybody. Errors: no_such (nobody is
// meant), bad_predicate, too_large, not_allowed (this peer does not know the members), closed, would_block (a
// leaf is still learning the members, and the caller cannot wait).
[[nodiscard]] Result<Bytes> aim(const TopicHandle& topic, const Target& to, const wire::EventView& event,
                                TargetRoom& room, const PublishWaits& waits);

}  // namespace boato
