// SPDX-License-Identifier: Apache-2.0
// Says how each address of the protocol is dialled, and remembers what became of the seeds.
#pragma once

#include "node/wasm/leaf/leaf_setup.hpp"

namespace boato::wasm {

struct Seed {
  Endpoint endpoint;
  Address address;  // A URL or a host name has url_address() of its place in the list.
  PeerId last_peer{};
  std::string failure{};                       // of the last attempt; empty while a link is up
  CloseReason last_close = CloseReason::none;  // of the last attempt or link
};

class Routes {
 public:
  explicit Routes(const LeafSetup& setup);

  [[nodiscard]] const std::vector<Seed>& seeds() const { return seeds_; }
  [[nodiscard]] std::vector<Address> seed_addresses() const;
  // Null if the address is not that of a seed.
  [[nodiscard]] Seed* seed_at(const Address& address);
  // The addresses to try, in order.
  [[nodiscard]] std::vector<Address> attempts(const DialWish& wish);
  // A URL, or host:port.
  [[nodiscard]] std::string target_of(const Address& address);
  [[nodiscard]] bool is_other_host(const Address& address);

 private:
  std::vector<Seed> seeds_;
  const bool dials_others_;
};

}  // namespace boato::wasm
