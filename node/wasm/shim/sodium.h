// SPDX-License-Identifier: Apache-2.0
// The helpers of libsodium that shared sources call. node/wasm/platform/sodium_helpers.cpp defines them.
#pragma once

#include <cstddef>

// NOLINTBEGIN: libsodium prescribes the names
inline constexpr int sodium_base64_VARIANT_ORIGINAL = 1;

void sodium_memzero(void* memory, std::size_t size);
char* sodium_bin2hex(char* hex, std::size_t hex_max, const unsigned char* bin, std::size_t bin_size);
// These two ignore no characters, and read all of the text.
int sodium_hex2bin(unsigned char* bin, std::size_t bin_max, const char* hex, std::size_t hex_size,
                   std::nullptr_t ignore, std::size_t* bin_size, std::nullptr_t end);
int sodium_base642bin(unsigned char* bin, std::size_t bin_max, const char* base64, std::size_t base64_size,
                      std::nullptr_t ignore, std::size_t* bin_size, std::nullptr_t end, int variant);
// Only code that the linker drops calls these.
std::size_t sodium_base64_encoded_len(std::size_t bin_size, int variant);
char* sodium_bin2base64(char* base64, std::size_t base64_max, const unsigned char* bin, std::size_t bin_size,
                        int variant);
// NOLINTEND
