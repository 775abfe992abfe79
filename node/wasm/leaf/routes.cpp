// SPDX-License-Identifier: Apache-2.0
#include "node/wasm/leaf/routes.hpp"

#include "overlay/base/text.hpp"
#include "overlay/base/url_address.hpp"

#include <algorithm>

namespace boato::wasm {

Routes::Routes(const LeafSetup& setup) : dials_others_{setup.dials_others} {
  for (const Endpoint& seed : setup.seeds) {
    const Address stand_in = url_address(static_cast<std::uint16_t>(seeds_.size()));
    seeds_.push_back({seed, seed.is_url() ? stand_in : seed.address.value_or(stand_in)});
  }
}

std::vector<Address> Routes::seed_addresses() const {
  std::vector<Address> addresses;
  addresses.reserve(seeds_.size());
  for (const Seed& seed : seeds_) addresses.push_back(seed.address);
  return addresses;
}

Seed* Routes::seed_at(const Address& address) {
  const auto found = std::ranges::find(seeds_, address, &Seed::address);
  return found == seeds_.end() ? nullptr : &*found;
}

std::vector<Address> Routes::attempts(const DialWish& wish) {
  std::vector<Address> tried;
  for (const Seed& seed : seeds_)
    if (wish.peer != PeerId{} && seed.last_peer == wish.peer) tried.push_back(seed.address);
  for (const Address& address : wish.addresses)
    if (std::ranges::count(tried, address) == 0 &&
        (seed_at(address) || (dials_others_ && !is_url_address(address))))
      tried.push_back(address);
  return tried;
}

std::string Routes::target_of(const Address& address) {
  const Seed* seed = seed_at(address);
  if (!seed) return to_text(address);
  const Endpoint& at = seed->endpoint;
  if (!at.is_url()) return at.host_and_port();
  return (at.scheme == Endpoint::Scheme::ws ? "ws://" : "wss://") + at.host_and_port() + at.path;
}

bool Routes::is_other_host(const Address& address) {
  const Seed* seed = seed_at(address);
  if (!seed) return !is_loopback(address);
  return seed->endpoint.address ? !is_loopback(*seed->endpoint.address) : seed->endpoint.host != "localhost";
}

}  // namespace boato::wasm
