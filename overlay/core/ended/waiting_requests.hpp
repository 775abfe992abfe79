// SPDX-License-Identifier: Apache-2.0
// A request that names a listed stream waits until the replica has loaded it. Its handler then needs to know
// nothing of the list.
#pragma once

#include "overlay/core/base/frame.hpp"
#include "overlay/core/base/peer_context.hpp"
#include "overlay/core/base/topic_table.hpp"

namespace boato {

[[nodiscard]] constexpr bool names_streams(wire::Kind kind) {
  return kind == wire::Kind::pull || kind == wire::Kind::past_read || kind == wire::Kind::decided ||
         kind == wire::Kind::vouch || kind == wire::Kind::past_ask || kind == wire::Kind::view_ask;
}

// True: the frame waits or was dropped. EndedStreams::on_read() returns the waiting ones.
[[nodiscard]] bool waits_for_streams(Time now, PeerContext& peer, TopicTable& topics, const LinkInfo& from,
                                     const Frame& frame);

}  // namespace boato
