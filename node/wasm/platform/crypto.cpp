// SPDX-License-Identifier: Apache-2.0
// The table of overlay/link/sodium.hpp, on libsodium's own WebAssembly build.
#include "node/wasm/platform/imports.hpp"
#include "overlay/link/blake2b.hpp"
#include "overlay/link/identity.hpp"
#include "overlay/link/sodium.hpp"

#include <algorithm>
#include <vector>

namespace boato {
namespace {

Hash64 hash512(std::span<const Bytes> parts) {
  std::size_t size = 0;
  for (const Bytes part : parts) size += part.size();
  std::vector<std::byte> whole(size);
  auto end = whole.begin();
  for (const Bytes part : parts) end = std::ranges::copy(part, end).out;
  Hash64 digest;
  js::hash(nullptr, whole.data(), whole.size(), digest.data(), digest.size());
  wipe(whole.data(), whole.size());  // HMAC feeds keys through here
  return digest;
}

constexpr Crypto imported_crypto{
    .hash = blake2b,
    .hash_each = blake2b_each,
    .hash512 = hash512,
    .keyed_hash =
        [](const Key32& key, Bytes message) {
          Key32 out;
          js::hash(key.data(), message.data(), message.size(), out.data(), out.size());
          return out;
        },
    .sign_keypair = [](const Key32& seed, PeerId& id,
                       SignSecret& secret) { js::sign_keypair(seed.data(), id.raw.data(), secret.data()); },
    .sign = [](const SignSecret& secret, Bytes message,
               Signature& out) { js::sign(secret.data(), message.data(), message.size(), out.data()); },
    .verify =
        [](const PeerId& id, Bytes message, const Signature& signature) {
          return js::verify(id.raw.data(), message.data(), message.size(), signature.data());
        },
    .dh_public = [](const Key32& secret, Key32& out) { js::dh(secret.data(), nullptr, out.data()); },
    .dh = [](const Key32& secret, const Key32& theirs,
             Key32& out) { return js::dh(secret.data(), theirs.data(), out.data()); },
    .seal =
        [](const Key32& key, std::uint64_t nonce, Bytes ad, Bytes plain, std::byte* out) {
          js::seal(key.data(), nonce, ad.data(), ad.size(), plain.data(), plain.size(), out);
        },
    .open =
        [](const Key32& key, std::uint64_t nonce, Bytes ad, Bytes cipher, std::byte* out) {
          return js::open(key.data(), nonce, ad.data(), ad.size(), cipher.data(), cipher.size(), out);
        }};

}  // namespace

const Crypto& sodium_crypto() { return imported_crypto; }
const Crypto& fast_crypto() { return imported_crypto; }

}  // namespace boato
