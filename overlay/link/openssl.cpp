// SPDX-License-Identifier: Apache-2.0
// ChaCha20-Poly1305 by libcrypto: the same bytes as libsodium's. On processors with AVX2 and AVX-512 it has
// vector code for both halves, which libsodium 1.0.18 has for the cipher only. Everything else of the table
// stays libsodium's. Crypto::aes is libcrypto's too.
#include "overlay/link/sodium.hpp"

#include <cstring>

#ifdef BOATO_OPENSSL

#include "overlay/base/check.hpp"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <sodium.h>

#include <array>
#include <memory>

namespace boato {
namespace {

struct FreeContext {
  void operator()(EVP_CIPHER_CTX* context) const { EVP_CIPHER_CTX_free(context); }
};
using Context = std::unique_ptr<EVP_CIPHER_CTX, FreeContext>;

enum class Aead : std::uint8_t { chacha, aes };

const EVP_CIPHER* cipher_of(Aead aead) {
  return aead == Aead::aes ? EVP_aes_256_gcm() : EVP_chacha20_poly1305();
}

std::array<unsigned char, 12> nonce_of(Aead aead, std::uint64_t counter) {
  std::array<unsigned char, 12> nonce{};
  for (std::size_t i = 0; i < 8; ++i)
    nonce[aead == Aead::aes ? 11 - i : 4 + i] = static_cast<unsigned char>(counter >> (8 * i));
  return nonce;
}

// A context that is set up once per thread and direction: a new one costs more than a small record.
template <Aead Which>
EVP_CIPHER_CTX* context(int encrypt) {
  thread_local std::array<Context, 2> contexts;
  Context& slot = contexts[static_cast<std::size_t>(encrypt)];
  if (!slot) {
    slot.reset(EVP_CIPHER_CTX_new());
    BOATO_CHECK(slot &&
                EVP_CipherInit_ex(slot.get(), cipher_of(Which), nullptr, nullptr, nullptr, encrypt) == 1);
  }
  return slot.get();
}

const unsigned char* in(const std::byte* b) { return reinterpret_cast<const unsigned char*>(b); }
unsigned char* out(std::byte* b) { return reinterpret_cast<unsigned char*>(b); }

void start(EVP_CIPHER_CTX* ctx, const Key32& key, const std::array<unsigned char, 12>& nonce, Bytes ad) {
  BOATO_CHECK(EVP_CipherInit_ex(ctx, nullptr, nullptr, key.data(), nonce.data(), -1) == 1);
  int written = 0;
  if (!ad.empty())
    BOATO_CHECK(EVP_CipherUpdate(ctx, nullptr, &written, in(ad.data()), static_cast<int>(ad.size())) == 1);
}

void sodium_seal(Aead aead, const Key32& key, std::uint64_t counter, Bytes ad, Bytes plain,
                 std::byte* cipher) {
  if (aead == Aead::chacha) return sodium_crypto().seal(key, counter, ad, plain, cipher);
  crypto_aead_aes256gcm_encrypt(out(cipher), nullptr, in(plain.data()), plain.size(), in(ad.data()),
                                ad.size(), nullptr, nonce_of(aead, counter).data(), key.data());
}

bool sodium_open(Aead aead, const Key32& key, std::uint64_t counter, Bytes ad, Bytes cipher,
                 std::byte* plain) {
  if (aead == Aead::chacha) return sodium_crypto().open(key, counter, ad, cipher, plain);
  return crypto_aead_aes256gcm_decrypt(out(plain), nullptr, nullptr, in(cipher.data()), cipher.size(),
                                       in(ad.data()), ad.size(), nonce_of(aead, counter).data(),
                                       key.data()) == 0;
}

bool openssl_works(Aead aead);

thread_local std::uint64_t large_record_bytes = 0, openssl_records = 0;

// libsodium is as fast on small records. libcrypto's set-up takes 2 MiB and stalls the peer for milliseconds,
// so it waits until it would have saved that time. A short burst then causes no stall.
template <Aead Which>
bool openssl_takes(std::size_t bytes) {
  if (bytes < 2048 || (large_record_bytes += bytes) <= openssl_after_bytes) return false;
  static const bool works = openssl_works(Which);
  if (works) ++openssl_records;
  return works;
}

template <Aead Which>
void seal(const Key32& key, std::uint64_t counter, Bytes ad, Bytes plain, std::byte* cipher) {
  if (!openssl_takes<Which>(plain.size())) return sodium_seal(Which, key, counter, ad, plain, cipher);
  EVP_CIPHER_CTX* ctx = context<Which>(1);
  start(ctx, key, nonce_of(Which, counter), ad);
  int written = 0;
  if (!plain.empty())
    BOATO_CHECK(
        EVP_CipherUpdate(ctx, out(cipher), &written, in(plain.data()), static_cast<int>(plain.size())) == 1);
  BOATO_CHECK(EVP_CipherFinal_ex(ctx, out(cipher) + plain.size(), &written) == 1);
  BOATO_CHECK(EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_GET_TAG, seal_tag_bytes, out(cipher) + plain.size()) ==
              1);
}

template <Aead Which>
bool open(const Key32& key, std::uint64_t counter, Bytes ad, Bytes cipher, std::byte* plain) {
  if (cipher.size() < seal_tag_bytes) return false;
  const std::size_t size = cipher.size() - seal_tag_bytes;
  if (!openssl_takes<Which>(size)) return sodium_open(Which, key, counter, ad, cipher, plain);
  std::array<unsigned char, seal_tag_bytes> tag{};
  std::memcpy(tag.data(), cipher.data() + size, tag.size());
  EVP_CIPHER_CTX* ctx = context<Which>(0);
  start(ctx, key, nonce_of(Which, counter), ad);
  int written = 0;
  BOATO_CHECK(EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_SET_TAG, seal_tag_bytes, tag.data()) == 1);
  if (size > 0 && EVP_CipherUpdate(ctx, out(plain), &written, in(cipher.data()), static_cast<int>(size)) != 1)
    return false;
  if (EVP_CipherFinal_ex(ctx, out(plain) + size, &written) == 1) return true;
  std::memset(plain, 0, size);  // as libsodium does: nothing of a forged record is left behind
  return false;
}

// Whether libcrypto seals as libsodium does. A FIPS configuration, for example, has no ChaCha20-Poly1305.
bool openssl_works(Aead aead) {
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);  // a static Peer still sends while the process exits
  const Key32 key{1};
  const std::array<unsigned char, 12> nonce{};
  const std::array<std::byte, 300> plain{};
  std::array<std::byte, plain.size() + seal_tag_bytes> expected{}, sealed{};
  sodium_seal(aead, key, 0, {}, plain, expected.data());
  const Context ctx{EVP_CIPHER_CTX_new()};
  unsigned char* const tag = out(sealed.data()) + plain.size();
  int written = 0;
  const bool done =
      ctx && EVP_CipherInit_ex(ctx.get(), cipher_of(aead), nullptr, key.data(), nonce.data(), 1) == 1 &&
      EVP_CipherUpdate(ctx.get(), out(sealed.data()), &written, in(plain.data()),
                       static_cast<int>(plain.size())) == 1 &&
      EVP_CipherFinal_ex(ctx.get(), tag, &written) == 1 &&
      EVP_CIPHER_CTX_ctrl(ctx.get(), EVP_CTRL_AEAD_GET_TAG, seal_tag_bytes, tag) == 1;
  if (!done) ERR_clear_error();  // the application may use OpenSSL too
  return done && sealed == expected;
}

Crypto make() {
  Crypto table = sodium_crypto();
  if (crypto_aead_aes256gcm_is_available() != 0) {
    static Crypto aes = table;
    aes.seal = seal<Aead::aes>;
    aes.open = open<Aead::aes>;
    table.aes = &aes;
  }
  table.seal = seal<Aead::chacha>;
  table.open = open<Aead::chacha>;
  return table;
}

}  // namespace

std::uint64_t openssl_records_on_this_thread() { return openssl_records; }

const Crypto& fast_crypto() {
  static const Crypto table = make();
  return table;
}

}  // namespace boato

#endif
