// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/beacon.hpp"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <string_view>

namespace boato {
namespace {

constexpr std::string_view beacon_preface{"BOAT\1"};
constexpr std::size_t beacon_nonce_at = beacon_preface.size();
constexpr std::size_t beacon_box_at = beacon_nonce_at + crypto_secretbox_NONCEBYTES;
constexpr std::size_t beacon_overhead = beacon_box_at + crypto_secretbox_MACBYTES;

}  // namespace

Key32 beacon_key(const Crypto& crypto, const NetworkId& network, const std::optional<Key32>& network_key) {
  const Key32 derived = crypto.keyed_hash(network_key.value_or(Key32{}), bytes("boato/1 beacon"));
  return crypto.keyed_hash(derived, std::as_bytes(std::span{network.raw}));
}

std::vector<std::byte> seal_beacon(const Key32& key, const Beacon& beacon) {
  std::array<unsigned char, beacon_bytes_max - beacon_overhead> plain{};
  const auto size = wire::encode_record(beacon, std::as_writable_bytes(std::span{plain}));
  BOATO_CHECK(size.has_value());
  std::vector<std::byte> datagram(beacon_overhead + *size);
  std::ranges::copy(bytes(beacon_preface), datagram.begin());
  auto* out = reinterpret_cast<unsigned char*>(datagram.data());
  randombytes_buf(out + beacon_nonce_at, crypto_secretbox_NONCEBYTES);
  crypto_secretbox_easy(out + beacon_box_at, plain.data(), *size, out + beacon_nonce_at, key.data());
  return datagram;
}

std::optional<Beacon> open_beacon(const Key32& key, Bytes datagram) {
  if (datagram.size() < beacon_overhead || datagram.size() > beacon_bytes_max ||
      !std::ranges::equal(datagram.first(beacon_nonce_at), bytes(beacon_preface)))
    return std::nullopt;
  std::array<unsigned char, beacon_bytes_max> plain{};
  const auto* in = reinterpret_cast<const unsigned char*>(datagram.data());
  Beacon beacon;
  if (crypto_secretbox_open_easy(plain.data(), in + beacon_box_at, datagram.size() - beacon_box_at,
                                 in + beacon_nonce_at, key.data()) != 0 ||
      !wire::decode_record(std::as_bytes(std::span{plain}).first(datagram.size() - beacon_overhead), beacon))
    return std::nullopt;
  return beacon;
}

}  // namespace boato
