// SPDX-License-Identifier: Apache-2.0
// Compacts the topics of which this peer is the first reachable replica. It publishes the newest event of
// each key again, in the parts of a checkpoint. The last part lets the replicas delete the log that the parts
// stand for. Loop thread only.
#pragma once

#include "node/host/topics/peer_common.hpp"
#include "node/loop/async.hpp"

namespace boato {

// It compacts one topic at a time, until the peer closes.
Async<> run_compactor(PeerCommon& peer);

}  // namespace boato
