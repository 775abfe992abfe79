// SPDX-License-Identifier: Apache-2.0
// Finds peers of the same network on the local segments by IP multicast (network.discover). A beacon only
// suggests a dial; the handshake decides. Loop thread only.
#pragma once

#include <boato/result.hpp>

#include "node/host/net/address_choice.hpp"
#include "node/host/net/beacon.hpp"
#include "node/host/net/group_socket.hpp"
#include "overlay/peer_core.hpp"

#include <vector>

namespace boato {

class Discovery {
 public:
  // `beacon_keys` are results of beacon_key(): two while the network key is rotated. `facts` must outlive
  // this.
  Discovery(PeerCore& core, const AddressFacts& facts, std::vector<Key32> beacon_keys);

  // Errors: unreachable (neither group can be used).
  [[nodiscard]] Result<void> check() const;
  // Call it about ten times a second.
  void tick(Time now);

 private:
  [[nodiscard]] bool join_groups();
  void receive(Time now, const GroupSocket& socket);
  void announce(Time now);
  [[nodiscard]] const GroupSocket& socket_for(const InterfaceAddress& local) const;

  PeerCore& core_;
  const AddressFacts& facts_;
  const std::vector<Key32> keys_;
  GroupSocket v4_, v6_;
  std::vector<InterfaceAddress> joined_;
  Time next_beacon_{}, last_beacon_{};
};

}  // namespace boato
