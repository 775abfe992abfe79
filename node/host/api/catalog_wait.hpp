// SPDX-License-Identifier: Apache-2.0
// Waits until a peer's lists of topics and access rules are complete. Any thread but the loop's.
#pragma once

#include <boato/peer.hpp>

namespace boato {

class PeerCore;

// Loop thread. The peer has the register of nodes, and a node has its own record in it.
[[nodiscard]] bool is_register_complete(const PeerCore& core);

// For a backup or a restore. A majority of the storage nodes creates each topic with replicas, so the call
// compares with at least half of them. Errors: no_quorum, timeout, closed.
[[nodiscard]] Result<void> await_whole_catalog(const Peer& peer);
// For a listing, which must also work in a minority. A guest, or a peer that still catches up, compares with
// one other peer. Errors: timeout, closed.
[[nodiscard]] Result<void> await_catalog(const Peer& peer);
// A leaf that has a parent fetches the subject's access rules. Errors: timeout, closed.
[[nodiscard]] Result<void> await_rules_of(const Peer& peer, const PeerId& subject);

}  // namespace boato
