// SPDX-License-Identifier: Apache-2.0
// Addresses as people write them, as the overlay keeps them, and as sockets take them.
#pragma once

#include <boato/result.hpp>

#include "overlay/base/address_kinds.hpp"

#include <sys/socket.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

// "host:port" or "ID@host:port": then whoever answers must be that peer.
struct Endpoint {
  std::string text;
  std::string host;
  std::uint16_t port = 0;
  std::optional<PeerId> id{};
  std::optional<Address> address{};  // if `host` is an IP address without a zone
  std::string zone{};                // of an IPv6 address: the name or the number of an interface
};

// Errors: bad_config.
[[nodiscard]] Result<Endpoint> parse_endpoint(std::string_view text);

struct SocketAddress {
  sockaddr_storage storage{};
  socklen_t size = 0;
  [[nodiscard]] sockaddr* get() { return reinterpret_cast<sockaddr*>(&storage); }
  [[nodiscard]] const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }
};
[[nodiscard]] SocketAddress to_socket(const Address& address);
// A link-local address is of use only with the zone that it belongs to.
[[nodiscard]] SocketAddress to_socket(const Address& address, const std::string& zone);
[[nodiscard]] bool is_link_local(const Address& address);
[[nodiscard]] Address from_socket(const sockaddr* address);

}  // namespace boato
