// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/own_addresses.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

constexpr Duration interfaces_read_every = std::chrono::seconds{1};
constexpr Duration advertised_names_every = std::chrono::seconds{5};
constexpr Duration observation_lasts = std::chrono::seconds{60};  // after the end of its last link
constexpr std::size_t observations_max = 16;

}  // namespace

OwnAddresses::OwnAddresses(const Settings& settings, std::vector<Address> listeners, const PeerCore& core,
                           Network& network, HostLog& log)
    : core_{core},
      network_{network},
      log_{log},
      discovers_{settings.discover},
      names_(settings.advertise.begin(), settings.advertise.end()) {
  facts_.listeners = std::move(listeners);
}

wire::AddressList OwnAddresses::update(Time now, std::span<const Address> seeds, bool seeds_changed) {
  // First, because the core still has the links that read_system() cuts.
  if (std::ranges::any_of(facts_.listeners, is_any)) collect_observations(now);
  if (seeds_changed || now >= next_read_) read_system(now, seeds);
  resolve_names(now);
  facts_.observed.clear();
  for (const Observation& each : observations_) facts_.observed.push_back(each.seen);
  return choose_addresses(facts_);
}

void OwnAddresses::read_system(Time now, std::span<const Address> seeds) {
  next_read_ = now + interfaces_read_every;
  const bool wildcard = std::ranges::any_of(facts_.listeners, is_any);
  if (!wildcard && !discovers_ && std::ranges::none_of(core_.links().all(), &LinkInfo::other_host)) return;
  auto interfaces = read_interfaces();
  if (!interfaces) return;
  for (const InterfaceAddress& former : facts_.interfaces) {
    if (std::ranges::count(*interfaces, former.address, &InterfaceAddress::address) > 0) continue;
    network_.cut_from(now, former.address);
    // A host that has moved is probably seen under another address too.
    if (!former.bridge) observations_.clear();
    next_lookup_ = now;
  }
  facts_.interfaces = std::move(*interfaces);
  if (!wildcard) return;
  facts_.seed_routes.clear();
  for (const Address& seed : seeds)
    if (const auto source = route_source(seed)) facts_.seed_routes.push_back(*source);
  facts_.default_routes = default_route_sources();
}

void OwnAddresses::resolve_names(Time now) {
  const bool due = now >= next_lookup_;
  if (due) next_lookup_ = now + advertised_names_every;
  facts_.configured.clear();
  for (HostName& name : names_) {
    const bool failed_before = !name.error().empty();
    name.poll();
    if (!failed_before && !name.error().empty())
      log_.line(now, LinkId{}, "advertise.failed", {.level = "warn", .reason = name.error()});
    if (due || name.addresses().empty()) name.refresh(now);
    // Debian resolves a host's own name to 127.0.1.1.
    const bool keeps_loopback = name.endpoint().address || std::ranges::all_of(facts_.listeners, is_loopback);
    for (const Address& address : name.addresses())
      if (keeps_loopback || !is_loopback(address)) facts_.configured.push_back(address);
  }
}

void OwnAddresses::collect_observations(Time now) {
  for (const Introductions::Heard& heard : core_.introductions().heard()) {
    const LinkInfo* link = core_.links().find(heard.link);
    if (!link || !link->other_host || !heard.observed) continue;
    ObservedAddress seen{*heard.observed, !link->dialed};
    if (!seen.dialled) seen.address.port = 0;
    if (const auto at = std::ranges::find(observations_, seen, &Observation::seen); at != observations_.end())
      at->confirmed = now;
    else if (observations_.size() < observations_max)
      observations_.push_back({seen, now});
  }
  std::erase_if(observations_,
                [&](const Observation& each) { return now - each.confirmed > observation_lasts; });
}

}  // namespace boato
