// SPDX-License-Identifier: Apache-2.0
#include "overlay/link/prepared_signature.hpp"

#include "overlay/base/check.hpp"

#include <sodium.h>

#include <algorithm>
#include <utility>

namespace boato {

PreparedSignature::~PreparedSignature() { sodium_memzero(nonce_.data(), nonce_.size()); }

void PreparedSignature::prepare(const Hash64& entropy) {
  crypto_core_ed25519_scalar_reduce(nonce_.data(), entropy.data());
  ready_ = crypto_scalarmult_ed25519_base_noclamp(commitment_.data(), nonce_.data()) == 0;
}

// RFC 8032, section 5.1.6, steps 4 to 6: S = r + SHA-512(R || A || message) * a.
void PreparedSignature::sign(const SignSecret& secret, Bytes message, Signature& out) {
  BOATO_CHECK(std::exchange(ready_, false));
  Hash64 digest;
  crypto_hash_sha512_state state;
  crypto_hash_sha512_init(&state);
  crypto_hash_sha512_update(&state, commitment_.data(), commitment_.size());
  crypto_hash_sha512_update(&state, secret.data() + crypto_sign_SEEDBYTES, crypto_sign_PUBLICKEYBYTES);
  crypto_hash_sha512_update(&state, reinterpret_cast<const unsigned char*>(message.data()), message.size());
  crypto_hash_sha512_final(&state, digest.data());
  Key32 challenge, scalar, product;
  crypto_core_ed25519_scalar_reduce(challenge.data(), digest.data());
  crypto_sign_ed25519_sk_to_curve25519(scalar.data(), secret.data());  // the clamped hash of the seed
  crypto_core_ed25519_scalar_mul(product.data(), challenge.data(), scalar.data());
  std::ranges::copy(commitment_, out.begin());
  crypto_core_ed25519_scalar_add(out.data() + commitment_.size(), product.data(), nonce_.data());
  for (Key32* key : {&nonce_, &scalar, &product}) sodium_memzero(key->data(), key->size());
}

}  // namespace boato
