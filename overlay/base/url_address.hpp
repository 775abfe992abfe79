// SPDX-License-Identifier: Apache-2.0
// The protocol knows a seed only by an address, but a URL has none: its name may be known only to a proxy.
// The host therefore gives each URL an address from 100::/64, which is never routed (RFC 6666).
#pragma once

#include "overlay/base/strong.hpp"

#include <cstdint>

namespace boato {

// The port holds the URL's number.
[[nodiscard]] inline Address url_address(std::uint16_t number) {
  return {{1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}, static_cast<std::uint16_t>(number + 1)};
}

[[nodiscard]] inline bool is_url_address(const Address& address) { return address.ip == url_address(0).ip; }

}  // namespace boato
