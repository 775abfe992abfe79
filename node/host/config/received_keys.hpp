// SPDX-License-Identifier: Apache-2.0
// The file "network-keys" of a data folder: the network keys that came over a link, and the rotations that
// the peer knows. The structure is the file's content, byte for byte, so that it can lie in locked memory.
//
// The operator's key files are never written. A received key stands in for the configured key that it has
// replaced, and no longer counts when the operator installs another one.
#pragma once

#include <boato/result.hpp>

#include "node/host/config/locked.hpp"
#include "overlay/link/link_config.hpp"
#include "overlay/wire/network_key_messages.hpp"

#include <array>
#include <string>

namespace boato {

[[nodiscard]] wire::KeyHash hash_of_key(const std::optional<Key32>& key);
[[nodiscard]] std::string received_keys_path(const std::string& data_dir);

struct ReceivedKeys {
  std::array<char, 21> format{};
  wire::KeyHash replaces{};                // the configured key; all zero: no key was received
  Key32 key{}, previous{};                 // `previous` is all zero when it has been withdrawn
  std::array<wire::KeyHash, 32> former{};  // the keys of earlier statements, the newest first
  std::uint8_t statement_size = 0;
  std::array<std::byte, 255> statement{};  // the last one
  Key32 checksum{};

  // The result is empty if there is no data folder or no such file. Errors: bad_config, internal.
  [[nodiscard]] static Result<Locked<ReceivedKeys>> read(const std::string& data_dir);
  // Errors: bad_config.
  [[nodiscard]] Result<void> write(const std::string& data_dir);

  // Whether the received key is in use instead of this one.
  [[nodiscard]] bool overrides(const std::optional<Key32>& configured) const;
  // Turns the configured keys into those that the peer uses.
  void apply_to(LinkSetup& keys) const;
  // Forgets the received keys if the configured ones have caught up with them. True: it did.
  bool yield_to(const LinkSetup& configured);
  void set_statement(Bytes bytes, const wire::KeyRotation& rotation);
};

}  // namespace boato
