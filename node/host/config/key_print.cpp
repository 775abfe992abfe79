// SPDX-License-Identifier: Apache-2.0
#include "node/host/config/key_print.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/link/identity.hpp"
#include "overlay/link/sodium.hpp"

namespace boato {

PeerId peer_of(const Key32& seed) {
  PeerId id;
  SignSecret secret{};
  sodium_crypto().sign_keypair(seed, id, secret);
  wipe(secret.data(), secret.size());
  return id;
}

std::string fingerprint(const Key32& key) {
  const Bytes part = std::as_bytes(std::span{key});
  const auto digest = sodium_crypto().hash(personal("boato/1 keyprint"), {&part, 1});
  return to_hex(view(digest).first(8));
}

std::string checksum(std::string_view text) {
  const Bytes part = std::as_bytes(std::span{text});
  const auto digest = sodium_crypto().hash(personal("boato/1 checksum"), {&part, 1});
  return to_hex(view(digest).first(8));
}

}  // namespace boato
