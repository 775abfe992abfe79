// SPDX-License-Identifier: Apache-2.0
// Enforces the right to subscribe at the sender, so that a modified receiver gains nothing.
// Rosters bar the members without that right, and routes avoid them. As a last check, every outgoing batch is
// compared with the grant of its receiver.
#pragma once

#include "overlay/core/base/topic_table.hpp"

namespace boato {

// Whether the reader's grant covers every event of this batch of the carrier topic.
[[nodiscard]] bool may_read(Time now, const PeerContext& peer, const PeerId& reader, TopicTag carrier,
                            Bytes batch);
// Whether the reader's grant covers any topic of the carrier.
[[nodiscard]] bool may_receive(Time now, const PeerContext& peer, const PeerId& reader,
                               const TopicState& carrier);

// Removes the pending frames with a batch that their receiver may not read.
void withhold_unreadable(Time now, PeerContext& peer, const TopicTable& topics);

}  // namespace boato
