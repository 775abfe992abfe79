// SPDX-License-Identifier: Apache-2.0
// What the classes of this folder share to send a message and to name a network key.
#pragma once

#include "overlay/wire/device_messages.hpp"

#include <array>
#include <charconv>
#include <functional>
#include <string>
#include <string_view>

namespace boato {

// False: there is no link to the peer.
using DeviceSend = std::function<bool(const PeerId& to, std::string_view message)>;

template <wire::Message M>
[[nodiscard]] std::string device_message(const M& envelope, std::string_view body = {}) {
  std::array<std::byte, 64> room{};
  const auto size = wire::encode(envelope, room);
  BOATO_CHECK(size.has_value());
  return std::string{text(Bytes{room}.first(*size))}.append(body);
}

// Whether a peer with these flags holds the list.
[[nodiscard]] constexpr bool holds_devices(std::uint32_t flags) {
  return (flags & (wire::flag_lists_devices | wire::flag_guest)) == wire::flag_lists_devices;
}

// The current or the previous fingerprint in Self::key_prints, as a number. It is 0 if there is none.
[[nodiscard]] inline std::uint64_t key_number(std::string_view prints, bool previous = false) {
  const std::size_t comma = prints.find(',');
  if (previous) prints.remove_prefix(comma == std::string_view::npos ? prints.size() : comma + 1);
  std::uint64_t number = 0;
  std::from_chars(prints.data(), prints.data() + prints.size(), number, 16);
  return number;
}

}  // namespace boato
