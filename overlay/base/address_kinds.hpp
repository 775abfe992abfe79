// SPDX-License-Identifier: Apache-2.0
// Classifies IP addresses. An IPv4 address is stored in its IPv4-mapped IPv6 form.
#pragma once

#include "overlay/base/strong.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

namespace boato {

[[nodiscard]] inline bool is_v4(const Address& address) {
  constexpr std::array<std::uint8_t, 12> mapped{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  return std::equal(mapped.begin(), mapped.end(), address.ip.begin());
}

[[nodiscard]] inline bool is_loopback(const Address& address) {
  constexpr std::array<std::uint8_t, 16> v6{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1};
  return is_v4(address) ? address.ip[12] == 127 : address.ip == v6;
}

// 0.0.0.0 or ::
[[nodiscard]] inline bool is_any(const Address& address) {
  return std::all_of(address.ip.begin() + (is_v4(address) ? 12 : 0), address.ip.end(),
                     [](std::uint8_t byte) { return byte == 0; });
}

// The addresses that a peer on another host can use.
template <class List>
[[nodiscard]] List without_loopback(const List& addresses) {
  List usable;
  for (const Address& address : addresses)
    if (!is_loopback(address)) usable.push_back(address);
  return usable;
}

}  // namespace boato
