// SPDX-License-Identifier: Apache-2.0
// Enforces the right to subscribe at the sender, so that a modified receiver gains nothing.
// Rosters bar the members without that right, and routes avoid them. As a last check, every outgoing batch is
// compared with the grant of its receiver.
#pragma once

#include "overlay/core/base/topic_table.hpp"

namespace boato {

// Whether the reader's grant covers any name of the carrier topic.
[[nodiscard]] bool may_receive(Time now, const PeerContext& peer, const PeerId& reader,
                               std::string_view carrier);
// Whether it covers every event of this batch, which must parse.
[[nodiscard]] bool may_read(Time now, const PeerContext& peer, const PeerId& reader, TopicTag carrier,
                            Bytes batch);
// Whether others may evaluate the reader's predicate on the carrier's events. The results must not tell the
// reader anything about the content of events that it may not read.
[[nodiscard]] bool may_filter(const PeerContext& peer, const PeerId& reader, std::string_view carrier,
                              std::string_view predicate);

// Takes the batches that their receivers may not read out of the pending frames. In a domain or prefix topic
// the names share streams, so a placeholder takes the place of such a batch.
void withhold_unreadable(Time now, PeerContext& peer, const TopicTable& topics);
// Whether this peer may take the placeholder's word that its grant does not cover those events.
[[nodiscard]] bool accepts_placeholder(Time now, const PeerContext& peer, const PeerId& sender,
                                       const TopicState& topic, const wire::BatchView& placeholder);

}  // namespace boato
