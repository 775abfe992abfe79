// SPDX-License-Identifier: Apache-2.0
// Enforces the right to subscribe at the sender, so that a modified receiver gains nothing.
// Rosters bar the members without that right, and routes avoid them. As a last check, every outgoing batch is
// compared with the grant of its receiver.
#pragma once

#include "overlay/core/base/topic_table.hpp"

namespace boato {

// Whether the reader's grant covers any name of the carrier topic. Such a reader gets all of the carrier's
// events, because the names share streams and a reader cannot pass a hole in a stream.
[[nodiscard]] bool may_receive(Time now, const PeerContext& peer, const PeerId& reader,
                               std::string_view carrier);
[[nodiscard]] bool may_receive(Time now, const PeerContext& peer, const PeerId& reader, TopicTag carrier);

// Removes the pending frames with a batch that their receiver may not read.
void withhold_unreadable(Time now, PeerContext& peer, const TopicTable& topics);

}  // namespace boato
