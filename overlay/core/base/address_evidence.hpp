// SPDX-License-Identifier: Apache-2.0
// What an address says about the peer that used to have it.
//
// Hosts and containers often have equal addresses, so another peer at the address does not show that a node
// has left. A node with a data folder is therefore never given up for that reason. A peer without a folder
// cannot return, and in an overlay of such peers nobody else could end its votes and its replicas. Its
// successor does so, unless it has seen that its address is not unique.
#pragma once

#include "overlay/core/base/peer_context.hpp"

namespace boato {

// The peer that runs in place of `absent`, which had these addresses.
[[nodiscard]] std::optional<PeerId> successor_at(const PeerContext& peer, const PeerId& absent,
                                                 const wire::AddressList& addresses);
// Whether a vacant address shows that the dialled process has ended.
[[nodiscard]] bool proves_vacancy(const PeerContext& peer, const DialWish& dial);
// Whether only its own word, a majority or an operator can end this peer's membership.
[[nodiscard]] bool may_return(const PeerContext& peer, const PeerId& absent);
// Finds in the register the ids of neighbours that release 0.4.0 has stored only by address. It leaves out
// those that it cannot find, unless the register is empty.
[[nodiscard]] std::vector<RememberedPeer> with_ids(std::span<const RememberedPeer> peers,
                                                   const NodeRegister& nodes);

}  // namespace boato
