// SPDX-License-Identifier: Apache-2.0
// Keeps pattern entries and unsigned batches from peers of release 0.4.0 and earlier, which would close the
// link for either. Such a peer is a member of an unsigned topic only until it learns of the declaration.
#pragma once

#include "overlay/core/base/peer_context.hpp"

namespace boato {

// Edits or removes the frames that are about to be sent to such peers.
void withhold_from_older_peers(PeerContext& peer);

}  // namespace boato
