// SPDX-License-Identifier: Apache-2.0
// The finaliser of splitmix64 (Steele, Lea, Flood, OOPSLA 2014): every bit of the input moves half of the
// output's. A bijection, no hash against an adversary.
#pragma once

#include <cstdint>
#include <string_view>

namespace boato {

constexpr std::uint64_t mix(std::uint64_t x) {
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9ULL;
  x = (x ^ (x >> 27)) * 0x94d049bb133111ebULL;
  return x ^ (x >> 31);
}

// Peers compare these hashes, so the result must never change.
[[nodiscard]] constexpr std::uint64_t mix_text(std::uint64_t seed, std::string_view text) {
  std::uint64_t hash = mix(seed + text.size());
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3ULL;
  return mix(hash);
}

}  // namespace boato
