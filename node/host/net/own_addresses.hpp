// SPDX-License-Identifier: Apache-2.0
// Follows everything that decides this peer's advertised addresses: interfaces, routes, the names in
// `advertise`, and what other peers observe. Loop thread only.
#pragma once

#include "node/host/net/address_choice.hpp"
#include "node/host/net/host_name.hpp"
#include "node/host/net/network.hpp"

#include <span>
#include <vector>

namespace boato {

class OwnAddresses {
 public:
  // `listeners` have their real ports.
  OwnAddresses(const Settings& settings, std::vector<Address> listeners, const PeerCore& core,
               Network& network, HostLog& log);

  // The addresses to advertise now. It reads the interfaces once a second, or at once with `seeds_changed`.
  [[nodiscard]] wire::AddressList update(Time now, std::span<const Address> seeds, bool seeds_changed);
  [[nodiscard]] const AddressFacts& facts() const { return facts_; }

 private:
  struct Observation {
    ObservedAddress seen;
    Time confirmed{};
  };

  void read_system(Time now, std::span<const Address> seeds);
  void resolve_names(Time now);
  void collect_observations(Time now);

  const PeerCore& core_;
  Network& network_;
  HostLog& log_;
  const bool discovers_;
  std::vector<HostName> names_;
  std::vector<Observation> observations_;  // oldest first, so that the choice is stable
  AddressFacts facts_;
  Time next_read_{}, next_lookup_{};
};

}  // namespace boato
