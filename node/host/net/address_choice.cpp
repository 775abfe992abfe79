// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/address_choice.hpp"

#include "node/host/base/addresses.hpp"
#include "overlay/base/address_kinds.hpp"

#include <algorithm>

namespace boato {
namespace {

// [::] also accepts IPv4, unless an IPv4 listener has its port.
std::optional<Address> wildcard_at(std::span<const Address> listeners, const Address& address) {
  for (const Address& listener : listeners) {
    const auto takes_v4 = [&](const Address& other) { return is_v4(other) && other.port == listener.port; };
    const bool dual = !is_v4(listener) && std::ranges::none_of(listeners, takes_v4);
    if (is_any(listener) && (dual || is_v4(listener) == is_v4(address)))
      return Address{address.ip, listener.port};
  }
  return std::nullopt;
}

// Collects distinct addresses, best first.
class Ranking {
 public:
  explicit Ranking(const AddressFacts& facts) : facts_{facts} {}

  void add(const std::optional<Address>& address) {
    if (address && std::ranges::count(ranked_, *address) == 0) ranked_.push_back(*address);
  }
  // Adds an address of this host for a wildcard listener.
  void add_local(const Address& address) {
    if (!is_loopback(address) && interface_of(address)) add(wildcard_at(facts_.listeners, address));
  }
  void add_interfaces(bool bridges) {
    for (const bool v4 : {true, false})
      for (const InterfaceAddress& each : facts_.interfaces)
        if (each.running && each.bridge == bridges && is_v4(each.address) == v4) add_local(each.address);
  }
  void add_observed_interfaces(bool bridges) {
    for (const ObservedAddress& seen : facts_.observed)
      if (const InterfaceAddress* own = interface_of(seen.address); own && own->bridge == bridges)
        add_local(seen.address);
  }
  // Adds the addresses of a NAT or a port mapping. Without a proven port, the listener's port is assumed.
  void add_observed_translations(bool dialled) {
    for (const ObservedAddress& seen : facts_.observed) {
      const auto assumed = wildcard_at(facts_.listeners, seen.address);
      if (assumed && seen.dialled == dialled && !is_loopback(seen.address) && !is_link_local(seen.address) &&
          !interface_of(seen.address))
        add(dialled ? seen.address : assumed);
    }
  }
  [[nodiscard]] const std::vector<Address>& ranked() const { return ranked_; }

 private:
  [[nodiscard]] const InterfaceAddress* interface_of(const Address& address) const {
    const auto at = std::ranges::find(facts_.interfaces, Address{address.ip, 0}, &InterfaceAddress::address);
    return at != facts_.interfaces.end() ? &*at : nullptr;
  }

  const AddressFacts& facts_;
  std::vector<Address> ranked_;
};

std::vector<Address> rank_listeners(const AddressFacts& facts) {
  Ranking ranking{facts};
  for (const Address& listener : facts.listeners)
    if (!is_any(listener) && !is_loopback(listener)) ranking.add(listener);
  for (const Address& source : facts.seed_routes) ranking.add_local(source);
  ranking.add_observed_interfaces(false);
  if (facts.configured.empty()) {
    ranking.add_observed_translations(true);
    ranking.add_observed_translations(false);
  }
  for (const Address& source : facts.default_routes) ranking.add_local(source);
  ranking.add_interfaces(false);
  ranking.add_observed_interfaces(true);
  if (ranking.ranked().empty()) ranking.add_interfaces(true);
  if (!ranking.ranked().empty()) return ranking.ranked();

  for (const Address& listener : facts.listeners)
    if (is_loopback(listener)) ranking.add(listener);
  for (const InterfaceAddress& each : facts.interfaces)
    if (is_loopback(each.address)) ranking.add(wildcard_at(facts.listeners, each.address));
  return ranking.ranked();
}

}  // namespace

std::optional<Address> listening_at(std::span<const Address> listeners, const Address& local) {
  const auto exact = std::ranges::find(listeners, local.ip, &Address::ip);
  return exact != listeners.end() ? *exact : wildcard_at(listeners, local);
}

wire::AddressList choose_addresses(const AddressFacts& facts) {
  Ranking ranking{facts};
  for (const Address& address : facts.configured) ranking.add(address);
  const std::size_t configured = ranking.ranked().size();
  for (const Address& address : rank_listeners(facts)) ranking.add(address);
  const std::vector<Address>& ranked = ranking.ranked();

  wire::AddressList chosen;
  for (const Address& address : ranked)
    if (!chosen.full()) chosen.push_back(address);
  // The last place goes to the other address family, so that a peer with only that family can connect.
  const auto other =
      std::ranges::find_if(ranked, [&](const Address& a) { return is_v4(a) != is_v4(ranked[0]); });
  if (other != ranked.end() && configured < chosen.size() && std::ranges::count(chosen, *other) == 0)
    chosen[chosen.size() - 1] = *other;
  return chosen;
}

}  // namespace boato
