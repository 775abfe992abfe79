// SPDX-License-Identifier: Apache-2.0
// Big-endian numbers and strings with a 32-bit length, for table entries and envelopes. FieldReader
// reads them.
#pragma once

#include "overlay/parse/byte_reader.hpp"

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>

namespace boato::gateway {

template <std::integral Number>
void put_number(std::string& out, Number value) {
  for (std::size_t shift = sizeof value * 8; shift > 0;) {
    shift -= 8;
    out.push_back(static_cast<char>(static_cast<std::uint64_t>(value) >> shift));
  }
}

inline void put_field(std::string& out, std::string_view value) {
  put_number(out, static_cast<std::uint32_t>(value.size()));
  out += value;
}

}  // namespace boato::gateway
