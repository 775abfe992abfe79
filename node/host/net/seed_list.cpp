// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/seed_list.hpp"

#include "overlay/membership/membership.hpp"

#include <algorithm>

namespace boato {

SeedList::SeedList(const std::vector<Endpoint>& join, PeerCore& core, Network& network)
    : core_{core}, network_{network} {
  for (const Endpoint& seed : join) {
    const Address url = url_address(static_cast<std::uint16_t>(seeds_.size()));
    const UrlRoute* route = network.urls().find(url);
    Endpoint first_hop = route && route->proxy ? route->proxy->endpoint : seed;
    if (route && route->proxy) first_hop.text = route->proxy->name() + ", from " + route->proxy->variable;
    seeds_.push_back({HostName{std::move(first_hop)}, route ? std::optional{url} : std::nullopt, seed.id});
  }
  collect();
}

void SeedList::collect() {
  addresses_.clear();
  std::vector<std::pair<Address, PeerId>> expected;
  std::map<Address, std::string> zones;
  for (const Seed& seed : seeds_) {
    if (seed.url) network_.urls().find(*seed.url)->hops = seed.name.addresses();
    for (const Address& address : seed.addresses()) {
      addresses_.push_back(address);
      if (seed.id) expected.emplace_back(address, *seed.id);
      if (!seed.name.endpoint().zone.empty()) zones.emplace(address, seed.name.endpoint().zone);
    }
  }
  network_.expect(std::move(expected));
  network_.set_zones(std::move(zones));
}

void SeedList::on_dial(Time now, const DialWish& dial) {
  for (Seed& seed : seeds_)
    if (const auto addresses = seed.addresses();
        std::ranges::find_first_of(addresses, dial.addresses) != addresses.end())
      seed.name.refresh(now);
}

bool SeedList::tick(Time now) {
  constexpr Duration resolve_every = std::chrono::seconds{10};
  const bool is_due = now >= resolve_at_ && !core_.self().is_leaf();
  if (is_due) resolve_at_ = now + resolve_every;
  bool changed = false;
  for (Seed& seed : seeds_) {
    HostName& name = seed.name;
    changed = name.poll() || changed;
    if (is_due || name.addresses().empty() || core_.membership().active().empty()) name.refresh(now);
  }
  if (!changed) return false;
  const std::vector<Address> before = addresses_;
  collect();
  for (const Address& address : before) {
    if (std::ranges::count(addresses_, address) > 0) continue;
    core_.remove_seed(address);
    network_.forget_failures(address);
  }
  core_.add_seeds(now, addresses_);
  return true;
}

std::string SeedList::failures() const {
  std::string text;
  const auto add = [&](const std::string& cause) {
    constexpr std::size_t text_max = 400;
    if (!cause.empty() && text.size() < text_max) text += (text.empty() ? "" : "; ") + cause;
  };
  for (const Seed& seed : seeds_) add(seed.name.error());
  for (const bool seeds : {true, false})
    for (const auto& [address, failure] : network_.dial_failures())
      if ((std::ranges::count(addresses_, address) > 0) == seeds)
        add(network_.urls().text_of(address) + ": " + failure.cause);
  return text;
}

std::vector<UrlCheck> SeedList::url_checks() const {
  std::vector<UrlCheck> checks;
  for (const Seed& seed : seeds_) {
    if (!seed.url) continue;
    const UrlRoute& route = network_.urls().all().at(*seed.url);
    const std::string unresolved =
        seed.name.error().empty() ? "the name server has not answered" : seed.name.error();
    checks.push_back({route.url.text, route.proxy ? route.proxy->endpoint.text : "",
                      route.hops.empty() ? unresolved : route.test_failure});
  }
  return checks;
}

bool SeedList::awaits_answer() const {
  return std::ranges::any_of(addresses_, [this](const Address& address) {
    const auto failure = network_.dial_failures().find(address);
    return failure == network_.dial_failures().end() || failure->second.timed_out;
  });
}

}  // namespace boato
