// SPDX-License-Identifier: Apache-2.0
// Keeps pattern entries from peers of release 0.4.0 and earlier, which would close the link for one.
#pragma once

#include "overlay/core/base/peer_context.hpp"

namespace boato {

// Removes the pattern entries from the frames that are about to be sent to such peers.
void withhold_pattern_entries(PeerContext& peer);

}  // namespace boato
