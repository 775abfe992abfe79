// SPDX-License-Identifier: Apache-2.0
// Finds the peers whose access rules decide what happens to a frame.
#pragma once

#include "overlay/core/base/peer_context.hpp"

#include <vector>

namespace boato {

// The body of such a frame has roster entries.
[[nodiscard]] bool carries_members(wire::Kind kind);
// False for the frames that keep a link alive, or carry rules or other links. They need no rule.
[[nodiscard]] bool depends_on_rules(wire::Kind kind);
// The sender, and the publishers, members, creators and nodes that the frame names. What is malformed is
// skipped, and the frame's handler rejects it.
void find_frame_subjects(const PeerContext& peer, const LinkInfo& from, const Frame& frame,
                         std::vector<PeerId>& subjects);

}  // namespace boato
