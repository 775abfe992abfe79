// SPDX-License-Identifier: Apache-2.0
// Reads this host's network interfaces and routes. It sends no packet.
#pragma once

#include "overlay/base/strong.hpp"

#include <optional>
#include <vector>

namespace boato {

// One address of an interface. IPv6 link-local addresses are left out, because Address has no zone.
struct InterfaceAddress {
  Address address;  // with port 0
  unsigned index = 0;
  bool running = true;
  bool multicast = false;
  bool bridge = false;  // by its name, the interface leads only to this host's containers or virtual machines
  bool operator==(const InterfaceAddress&) const = default;
};

// Empty if the system cannot tell, for example without a free file descriptor.
[[nodiscard]] std::optional<std::vector<InterfaceAddress>> read_interfaces();
// The address from which this host would connect to `target`. Empty if it has no route.
[[nodiscard]] std::optional<Address> route_source(const Address& target);
// The source addresses of the default routes, IPv4 first.
[[nodiscard]] std::vector<Address> default_route_sources();
// The local end of a socket.
[[nodiscard]] Address local_address(int fd);

}  // namespace boato
