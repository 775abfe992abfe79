// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/base/crypto.hpp"
#include "overlay/base/strong.hpp"
#include "overlay/wire/fields.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace boato {

// Every peer of the WebAssembly build is a leaf. Its compiler can then leave out what only other peers do.
#ifdef __wasm__
inline constexpr bool builds_only_leaves = true;
#else
inline constexpr bool builds_only_leaves = false;
#endif

// What a peer is in the node register.
enum class NodeRole : std::uint8_t {
  program,  // It has no record, and is a replica only while the overlay has no storage node.
  relay,    // It has a record, and is never a replica.
  storage,
};

// Who we are, the same for every machine of one peer. Owned by peer_core's owner, which outlives the
// machines.
struct Self {
  PeerId id;
  Incarnation incarnation;      // boot epoch: rises from start to start
  wire::AddressList addresses;  // where we can be dialled; PeerCore::on_addresses reports a change
  std::uint32_t flags = wire::release_flags;  // wire::PeerFlags
  std::string_view name;                      // for people
  Bytes attributes;                           // encoded, as in wire::PeerRecord
  NetworkId network;
  const Crypto* crypto = nullptr;
  const SignSecret* secret = nullptr;
  NodeRole role = NodeRole::program;
  bool has_folder = false;    // its owner stores PeerCore::saved_fleet()
  bool holds_ticket = false;  // a leaf without the network key
  std::string_view release, key_prints;
  std::uint64_t started_us = 0;  // wall-clock time when protocol time was zero: information only, never order

  [[nodiscard]] bool is_leaf() const { return builds_only_leaves || (flags & wire::flag_leaf) != 0; }
  [[nodiscard]] std::uint64_t wall_us(Time now) const {
    return started_us + static_cast<std::uint64_t>(std::max<std::int64_t>(now.time_since_epoch().count(), 0));
  }
};

}  // namespace boato
