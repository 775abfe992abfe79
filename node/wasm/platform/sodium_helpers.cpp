// SPDX-License-Identifier: Apache-2.0
#include "node/wasm/platform/imports.hpp"

#include <sodium.h>

#include <string_view>

namespace {

int decoded(int size, std::size_t* out) {
  if (size >= 0 && out != nullptr) *out = static_cast<std::size_t>(size);
  return size < 0 ? -1 : 0;
}

}  // namespace

void sodium_memzero(void* memory, std::size_t size) {
  auto* const bytes = static_cast<volatile unsigned char*>(memory);
  for (std::size_t i = 0; i < size; ++i) bytes[i] = 0;
}

// It formats only public values, so it need not take constant time.
char* sodium_bin2hex(char* hex, std::size_t /*hex_max*/, const unsigned char* bin, std::size_t bin_size) {
  constexpr std::string_view digits = "0123456789abcdef";
  for (std::size_t i = 0; i < bin_size; ++i) {
    hex[2 * i] = digits[bin[i] >> 4];
    hex[2 * i + 1] = digits[bin[i] & 15];
  }
  hex[2 * bin_size] = '\0';
  return hex;
}

int sodium_hex2bin(unsigned char* bin, std::size_t bin_max, const char* hex, std::size_t hex_size,
                   std::nullptr_t /*ignore*/, std::size_t* bin_size, std::nullptr_t /*end*/) {
  return decoded(boato::js::from_hex(hex, hex_size, bin, bin_max), bin_size);
}

int sodium_base642bin(unsigned char* bin, std::size_t bin_max, const char* base64, std::size_t base64_size,
                      std::nullptr_t /*ignore*/, std::size_t* bin_size, std::nullptr_t /*end*/,
                      int /*variant*/) {
  return decoded(boato::js::from_base64(base64, base64_size, bin, bin_max), bin_size);
}
