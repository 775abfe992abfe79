// SPDX-License-Identifier: Apache-2.0
#include "node/store/checksum.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <bit>

namespace boato {

std::uint64_t checksum64(Bytes data, std::uint64_t seed) {
  return XXH3_64bits_withSeed(data.data(), data.size(), seed);
}

std::array<std::uint8_t, 16> checksum128(Bytes data) {
  XXH128_canonical_t sum;
  XXH128_canonicalFromHash(&sum, XXH3_128bits(data.data(), data.size()));
  return std::bit_cast<std::array<std::uint8_t, 16>>(sum);
}

}  // namespace boato
