// SPDX-License-Identifier: Apache-2.0
// Compacts the topics that this peer leads. It publishes the newest event of each key again, in the parts of
// a checkpoint that another replica has endorsed. The last part lets the replicas delete the log that the
// parts stand for. Loop thread only.
#pragma once

#include "node/engine/topics/peer_common.hpp"

namespace boato {

// Until the peer closes, it compacts one topic at a time, and endorses the checkpoints of other leaders.
void start_compactor(PeerCommon& peer);

}  // namespace boato
