// SPDX-License-Identifier: Apache-2.0
// The datagram with which a peer announces itself on the local segment:
//
//   "BOAT" | version u8 = 1 | nonce 24 | XSalsa20-Poly1305( [peer sample, seeking] )
//
// The key depends on the network's name and key, so other networks can neither read nor forge a beacon.
#pragma once

#include "overlay/base/crypto.hpp"
#include "overlay/wire/records.hpp"

#include <optional>
#include <vector>

namespace boato {

inline constexpr std::size_t beacon_bytes_max = 512;

struct Beacon {
  wire::PeerSample peer;
  bool seeking = false;  // the sender has no neighbour, and asks for beacons
  static constexpr auto fields = wire::Fields<&Beacon::peer, &Beacon::seeking>{};
};

[[nodiscard]] Key32 beacon_key(const Crypto& crypto, const NetworkId& network,
                               const std::optional<Key32>& network_key);
[[nodiscard]] std::vector<std::byte> seal_beacon(const Key32& key, const Beacon& beacon);
// Empty if the datagram is not a beacon under this key.
[[nodiscard]] std::optional<Beacon> open_beacon(const Key32& key, Bytes datagram);

}  // namespace boato
