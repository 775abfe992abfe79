// SPDX-License-Identifier: Apache-2.0
// Untrusted text, made fit for a log or a terminal. Header-only, because the tools share it.
#pragma once

#include <array>
#include <cstdint>
#include <cstdio>
#include <string>
#include <string_view>

namespace boato {

inline unsigned byte_at(std::string_view bytes, std::size_t i) {
  return static_cast<unsigned char>(bytes[i]);
}

// Length of the UTF-8 sequence at `i`, 0 if there is none: Unicode 15, table 3-7.
inline std::size_t sequence_at(std::string_view s, std::size_t i) {
  const unsigned first = byte_at(s, i);
  if (first < 0x80) return 1;
  const std::size_t size = first >= 0xc2 && first <= 0xdf   ? 2
                           : first >= 0xe0 && first <= 0xef ? 3
                           : first >= 0xf0 && first <= 0xf4 ? 4
                                                            : 0;
  if (size == 0 || i + size > s.size()) return 0;
  const unsigned second = byte_at(s, i + 1);
  const unsigned low = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
  const unsigned high = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;
  if (second < low || second > high) return 0;
  for (std::size_t k = 2; k < size; ++k) {
    if ((byte_at(s, i + k) & 0xc0) != 0x80) return 0;
  }
  return size;
}

// Well-formed UTF-8, so that it may stand in a JSON string.
[[nodiscard]] inline bool is_text(std::string_view bytes) {
  for (std::size_t i = 0; i < bytes.size();) {
    const std::size_t size = sequence_at(bytes, i);
    if (size == 0) return false;
    i += size;
  }
  return true;
}

// Control characters, and bytes that are not UTF-8, as \xNN; '\n' and '\t' too unless they are to be kept.
enum class Lines : std::uint8_t { escape, keep };
[[nodiscard]] inline std::string printable(std::string_view bytes, Lines lines = Lines::escape) {
  std::string out;
  out.reserve(bytes.size());
  for (std::size_t i = 0; i < bytes.size();) {
    const std::size_t size = sequence_at(bytes, i);
    const unsigned c = byte_at(bytes, i);
    const bool kept = lines == Lines::keep && (c == '\n' || c == '\t');
    // U+0080 to U+009F are control characters too: some terminals obey them.
    const bool control = c < 0x20 || c == 0x7f || (size == 2 && c == 0xc2 && byte_at(bytes, i + 1) < 0xa0);
    const std::size_t taken = size == 0 ? 1 : size;
    if (size != 0 && (!control || kept)) {
      out.append(bytes, i, taken);
    } else {
      for (std::size_t k = 0; k < taken; ++k) {
        std::array<char, 8> escape{};
        std::snprintf(escape.data(), escape.size(), "\\x%02x", byte_at(bytes, i + k) & 0xffU);
        out += escape.data();
      }
    }
    i += taken;
  }
  return out;
}

}  // namespace boato
