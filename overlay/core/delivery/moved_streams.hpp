// SPDX-License-Identifier: Apache-2.0
// Reports the events that a publisher leaves behind when another declaration replaces its topic.
//
// The publisher sends again only the events that it still holds. A total order in memory starts the stream
// behind the others, so no missing sequence number reveals them. The publisher's roster entry therefore says
// how old they are, and a subscription that is older gets a gap.
#pragma once

#include "overlay/base/strong.hpp"
#include "overlay/wire/records.hpp"

namespace boato {

class PeerContext;
class TopicState;
struct MemberRecord;

// The own events that this peer no longer holds. Call it before the topic takes the winner's record.
[[nodiscard]] wire::Resumption left_behind(Time now, const PeerContext& peer, const TopicState& loser);
// Notes them for the next roster entry, if the winner is a total order in memory. False: nothing was noted.
bool note_left_behind(TopicState& winner, const wire::Resumption& events);
// Call it for all entries of the roster before the topic is ready, and then for each new or changed one.
void report_left_behind(Time now, PeerContext& peer, TopicState& topic, const MemberRecord& member);

}  // namespace boato
