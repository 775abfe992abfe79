// SPDX-License-Identifier: Apache-2.0
#include "node/host/base/address_range.hpp"

#include "overlay/base/text.hpp"

#include <algorithm>
#include <charconv>
#include <string>

namespace boato {

bool AddressRange::contains(const Address& address) const {
  for (unsigned bit = 0; bit < bits; ++bit)
    if (((first.ip[bit / 8] ^ address.ip[bit / 8]) & (0x80U >> (bit % 8))) != 0) return false;
  return true;
}

std::optional<Address> parse_ip_address(std::string_view text) {
  const bool needs_brackets = text.find(':') != std::string_view::npos && !text.starts_with('[');
  Address address;
  if (!from_text(needs_brackets ? '[' + std::string{text} + "]:0" : std::string{text} + ":0", address))
    return std::nullopt;
  return address;
}

std::optional<AddressRange> parse_address_range(std::string_view text) {
  const std::size_t slash = text.find('/');
  const auto first = parse_ip_address(text.substr(0, slash));
  if (!first) return std::nullopt;
  if (slash == std::string_view::npos) return AddressRange{*first};
  const unsigned implied_bits = text.find(':') == std::string_view::npos ? 96 : 0;
  unsigned bits = 0;
  const auto [end, error] = std::from_chars(text.data() + slash + 1, text.data() + text.size(), bits);
  if (error != std::errc{} || end != text.data() + text.size() || bits > 128 - implied_bits)
    return std::nullopt;
  return AddressRange{*first, implied_bits + bits};
}

bool is_in_any(std::span<const AddressRange> ranges, const Address& address) {
  return std::ranges::any_of(ranges, [&](const AddressRange& range) { return range.contains(address); });
}

}  // namespace boato
