// SPDX-License-Identifier: Apache-2.0
// Chooses the addresses that a peer advertises. A peer record has room for three.
#pragma once

#include "node/host/net/interfaces.hpp"
#include "overlay/wire/fields.hpp"

#include <optional>
#include <span>
#include <vector>

namespace boato {

// This peer's end of a connection, as the other end sees it.
struct ObservedAddress {
  Address address;
  bool dialled = false;  // the other end connected to it; otherwise the port is 0
  bool operator==(const ObservedAddress&) const = default;
};

struct AddressFacts {
  std::vector<Address> configured;  // network.advertise
  std::vector<Address> listeners;
  std::vector<InterfaceAddress> interfaces;
  std::vector<Address> seed_routes, default_routes;  // source addresses
  std::vector<ObservedAddress> observed;
};

// The interface address with the port of the listener that accepts connections there, if there is one.
[[nodiscard]] std::optional<Address> listening_at(std::span<const Address> listeners, const Address& local);
[[nodiscard]] wire::AddressList choose_addresses(const AddressFacts& facts);

}  // namespace boato
