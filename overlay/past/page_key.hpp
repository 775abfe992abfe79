// SPDX-License-Identifier: Apache-2.0
// The key behind which PAST_ASK continues the last values. The field must be text, but a key can be binary.
// Such a key is hexadecimal from its first byte above 0x7f on. The text then sorts before the key, so a
// replica of release 0.3.0 skips no value.
#pragma once

#include "overlay/base/bytes.hpp"
#include "overlay/base/text.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

namespace boato {

struct PageKey {
  std::string text;
  std::uint64_t hex_bytes = 0;  // So many bytes at the end of the key are hexadecimal.
};

[[nodiscard]] inline PageKey pack_page_key(std::string_view key) {
  if (is_utf8(key)) return {std::string{key}};
  const auto is_high = [](char c) { return static_cast<unsigned char>(c) > 0x7f; };
  const auto plain = static_cast<std::size_t>(std::ranges::find_if(key, is_high) - key.begin());
  return {std::string{key.substr(0, plain)} + to_hex(bytes(key.substr(plain))), key.size() - plain};
}

[[nodiscard]] inline std::string unpack_page_key(std::string_view packed, std::uint64_t hex_bytes) {
  std::size_t at = packed.size() - 2 * std::min<std::uint64_t>(hex_bytes, packed.size() / 2);
  std::string key{packed.substr(0, at)};
  for (; at < packed.size(); at += 2) {
    unsigned byte = 0;
    std::from_chars(packed.data() + at, packed.data() + at + 2, byte, 16);
    key += static_cast<char>(byte);
  }
  return key;
}

}  // namespace boato
