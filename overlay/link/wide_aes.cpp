// SPDX-License-Identifier: Apache-2.0
#include "overlay/link/wide_aes.hpp"

#include "overlay/base/check.hpp"

#ifdef BOATO_IPSEC_MB

#include <dlfcn.h>
#include <intel-ipsec-mb.h>
#include <sodium.h>

namespace boato {
namespace {

template <class Function>
Function* symbol_in(void* library, const char* name) {
  return reinterpret_cast<Function*>(::dlsym(library, name));
}

// The library is loaded at the first large record. It takes 4 MiB, which an idle peer should not pay, and a
// program also runs on a host that lacks it.
IMB_MGR* load_wide_aes() {
  if (!__builtin_cpu_supports("avx512f") || !__builtin_cpu_supports("vpclmulqdq")) return nullptr;
  void* library = ::dlopen("libIPSec_MB.so.1", RTLD_NOW | RTLD_LOCAL);
  if (!library) return nullptr;
  auto* loaded_version = symbol_in<decltype(imb_get_version)>(library, "imb_get_version");
  auto* allocate = symbol_in<decltype(alloc_mb_mgr)>(library, "alloc_mb_mgr");
  auto* initialise = symbol_in<decltype(init_mb_mgr_auto)>(library, "init_mb_mgr_auto");
  // The layout of its table of functions differs between minor versions.
  if (!loaded_version || !allocate || !initialise || loaded_version() >> 8 != IMB_VERSION_NUM >> 8)
    return nullptr;
  IMB_MGR* manager = allocate(0);
  if (manager) initialise(manager, nullptr);
  return manager && manager->imb_errno == 0 ? manager : nullptr;
}

IMB_MGR* wide_aes() {
  static IMB_MGR* const manager = load_wide_aes();
  return manager;
}

const std::uint8_t* octets(const std::byte* bytes) { return reinterpret_cast<const std::uint8_t*>(bytes); }
std::uint8_t* octets(std::byte* bytes) { return reinterpret_cast<std::uint8_t*>(bytes); }

void run_gcm(aes_gcm_enc_dec_t direction, const Key32& key, const GcmNonce& nonce, Bytes ad, Bytes from,
             std::byte* to, std::byte* tag) {
  alignas(64) gcm_key_data keys;
  gcm_context_data context;
  IMB_AES256_GCM_PRE(wide_aes(), key.data(), &keys);
  direction(&keys, &context, octets(to), octets(from.data()), from.size(), nonce.data(), octets(ad.data()),
            ad.size(), octets(tag), seal_tag_bytes);
  sodium_memzero(&keys, sizeof keys);
}

}  // namespace

bool wide_aes_takes(std::size_t bytes) { return bytes >= 8192 && wide_aes(); }

void wide_aes_seal(const Key32& key, const GcmNonce& nonce, Bytes ad, Bytes plain, std::byte* cipher) {
  run_gcm(wide_aes()->gcm256_enc, key, nonce, ad, plain, cipher, cipher + plain.size());
}

bool wide_aes_open(const Key32& key, const GcmNonce& nonce, Bytes ad, Bytes cipher, std::byte* plain) {
  const std::size_t size = cipher.size() - seal_tag_bytes;
  std::array<std::byte, seal_tag_bytes> tag{};
  run_gcm(wide_aes()->gcm256_dec, key, nonce, ad, cipher.first(size), plain, tag.data());
  if (crypto_verify_16(octets(tag.data()), octets(cipher.data() + size)) == 0) return true;
  sodium_memzero(plain, size);
  return false;
}

}  // namespace boato

#else

namespace boato {

bool wide_aes_takes(std::size_t) { return false; }
void wide_aes_seal(const Key32&, const GcmNonce&, Bytes, Bytes, std::byte*) { BOATO_CHECK(false); }
bool wide_aes_open(const Key32&, const GcmNonce&, Bytes, Bytes, std::byte*) { return false; }

}  // namespace boato

#endif
