// SPDX-License-Identifier: Apache-2.0
// The module's cryptography, from libsodium. node/wasm/platform/imports.hpp declares these functions.
import sodium from "libsodium-wrappers";

export const ciphersReady = () => sodium.ready;

/**
 * Noise's nonce has four zero bytes, and then the counter in little-endian order.
 * @param {bigint} counter
 */
function nonceOf(counter) {
  const nonce = new Uint8Array(12);
  new DataView(nonce.buffer).setBigUint64(4, counter, true);
  return nonce;
}

/**
 * @param {import("./memory.js").Memory} memory
 * @returns {Record<string, (...numbers: any[]) => unknown>}
 */
export function cipherImports(memory) {
  const view = memory.view.bind(memory);
  /**
   * libsodium throws if it refuses its input. The result is then -1, and else the size.
   * @param {number} out
   * @param {() => Uint8Array} compute
   */
  const attempt = (out, compute, room = Infinity) => {
    let result;
    try {
      result = compute();
    } catch {
      return -1;
    }
    if (result.length > room) return -1;
    memory.write(out, result);
    return result.length;
  };
  return {
    hash: (key, message, size, out, outSize) =>
      memory.write(out, sodium.crypto_generichash(outSize, view(message, size), key ? view(key, 32) : null)),
    signKeypair: (seed, id, secret) => {
      const pair = sodium.crypto_sign_seed_keypair(view(seed, 32));
      memory.write(id, pair.publicKey);
      memory.write(secret, pair.privateKey);
      sodium.memzero(pair.privateKey);
    },
    sign: (secret, message, size, out) =>
      memory.write(out, sodium.crypto_sign_detached(view(message, size), view(secret, 64))),
    verify: (id, message, size, signature) =>
      sodium.crypto_sign_verify_detached(view(signature, 64), view(message, size), view(id, 32)),
    dh: (secret, theirs, out) => attempt(out, () => theirs
      ? sodium.crypto_scalarmult(view(secret, 32), view(theirs, 32))
      : sodium.crypto_scalarmult_base(view(secret, 32))) >= 0,
    seal: (key, counter, ad, adSize, plain, size, out) => memory.write(out,
      sodium.crypto_aead_chacha20poly1305_ietf_encrypt(
        view(plain, size), view(ad, adSize), null, nonceOf(counter), view(key, 32))),
    open: (key, counter, ad, adSize, cipher, size, out) => attempt(out, () =>
      sodium.crypto_aead_chacha20poly1305_ietf_decrypt(
        null, view(cipher, size), view(ad, adSize), nonceOf(counter), view(key, 32))) >= 0,
    fromHex: (text, size, out, room) => attempt(out, () => sodium.from_hex(memory.text(text, size)), room),
    fromBase64: (text, size, out, room) =>
      attempt(out, () => sodium.from_base64(memory.text(text, size), sodium.base64_variants.ORIGINAL), room),
  };
}
