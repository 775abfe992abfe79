// SPDX-License-Identifier: Apache-2.0
// Addresses as the overlay keeps them, and as sockets take them.
#pragma once

#include <boato/result.hpp>

#include "node/host/base/endpoint.hpp"
#include "overlay/base/address_kinds.hpp"

#include <sys/socket.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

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
