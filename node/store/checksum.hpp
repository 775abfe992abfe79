// SPDX-License-Identifier: Apache-2.0
// XXH3, which finds damage in stored bytes. It is no cryptographic hash.
#pragma once

#include "overlay/base/strong.hpp"

#include <array>
#include <cstdint>

namespace boato {

[[nodiscard]] std::uint64_t checksum64(Bytes data, std::uint64_t seed);
[[nodiscard]] std::array<std::uint8_t, 16> checksum128(Bytes data);

}  // namespace boato
