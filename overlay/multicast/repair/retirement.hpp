// SPDX-License-Identifier: Apache-2.0
// The messages that tell other peers about retired streams and about stream limits.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/roster/roster.hpp"
#include "overlay/stream/retired_streams.hpp"
#include "overlay/wire/batch.hpp"
#include "overlay/wire/event_messages.hpp"

#include <span>

namespace boato {

// Whether the process that publishes this stream is a member of the topic, or is linked to this peer.
[[nodiscard]] bool publisher_is_present(const Roster& roster, const LinkTable& links,
                                        const StreamKey& stream);

// Sends RETIRED. False: the peer does not understand the message, and nothing is sent.
bool send_retired(const LinkInfo& to, TopicTag topic, std::span<const Tombstone> tombstones, Effects& fx);

// Sends NO_ROOM to the publisher of a dropped batch, if it is linked and understands the message.
void send_no_room(const LinkTable& links, TopicTag topic, const wire::BatchView& batch,
                  wire::StreamLimit limit, std::size_t streams, Effects& fx);

// The publisher is present, or a later incarnation of it may send the stream from its outbox.
[[nodiscard]] bool publisher_may_send(const Roster& roster, const LinkTable& links, const StreamKey& stream);

}  // namespace boato
