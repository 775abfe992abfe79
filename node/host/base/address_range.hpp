// SPDX-License-Identifier: Apache-2.0
// A range of IP addresses, written as one address or as in 10.0.0.0/8.
#pragma once

#include "overlay/base/strong.hpp"

#include <optional>
#include <span>
#include <string_view>

namespace boato {

struct AddressRange {
  Address first{};
  unsigned bits = 128;  // of the IPv6 form

  [[nodiscard]] bool contains(const Address& address) const;
};

// An IP address without a port. An IPv6 address may have brackets.
[[nodiscard]] std::optional<Address> parse_ip_address(std::string_view text);
[[nodiscard]] std::optional<AddressRange> parse_address_range(std::string_view text);
[[nodiscard]] bool is_in_any(std::span<const AddressRange> ranges, const Address& address);

}  // namespace boato
