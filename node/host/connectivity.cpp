// SPDX-License-Identifier: Apache-2.0
#include "node/host/connectivity.hpp"

#include "overlay/base/text.hpp"
#include "overlay/link/sodium.hpp"
#include "overlay/membership/membership.hpp"

#include <algorithm>

namespace boato {

Connectivity::Connectivity(const HostParts& parts, OwnDescription& own, const Network::Parts& network)
    : parts_{parts},
      own_{own},
      core_{*network.core},
      log_{*network.log},
      knocks_{*own.self().crypto, network.entropy()} {
  LinkSetup& setup = parts_.secrets->link;
  setup.crypto = own.self().crypto;
  setup.features =
      feature_interleaving | feature_acknowledgements | (own.self().crypto->aes ? feature_aes_gcm : 0);
  setup.identity = &parts_.secrets->identity;
  setup.network = own.self().network;
  setup.limits = parts_.settings.link;
  setup.slabs = &parts.common->home->slabs();
  setup.knocks = &knocks_;
  core_.secure_relayed_links(setup, network.entropy());
  network_ = std::make_unique<Network>(network, setup);
}

Result<void> Connectivity::open(Time now, bool remembers_peers) {
  if (auto loaded = keys_.load(now); !loaded) return loaded;
  network_->on_keys_changed();
  printed_keys_ = &keys_.lasting_keys();
  own_.print_keys(*printed_keys_);
  const Settings& settings = parts_.settings;
  if (auto loaded = network_->web().load(); !loaded) return loaded;
  std::vector<Address> listeners;
  for (const Endpoint& endpoint : settings.listen) {
    const bool shares_port =
        endpoint.port != 0 && std::ranges::any_of(settings.listen, [&](const Endpoint& other) {
          return other.port == endpoint.port && is_v4(*other.address);
        });
    const auto real = network_->listen(endpoint, shares_port);
    if (!real) return real.error();
    parts_.common->addresses.push_back(endpoint.text_at(*real));
    listeners.push_back(*real);
  }
  seeds_ = std::make_unique<SeedList>(settings.join, core_, *network_);
  own_addresses_ = std::make_unique<OwnAddresses>(settings, std::move(listeners), core_, *network_, log_);
  advertise(own_addresses_->update(now, seeds_->addresses(), true));
  monitor_ =
      std::make_unique<NetworkMonitor>(now, settings, remembers_peers, core_, *network_, *seeds_, log_);
  if (!settings.discover) return {};

  start_discovery();
  discovering_until_ = now + std::chrono::seconds{1};
  return discovery_->check();
}

void Connectivity::start_discovery() {
  const LinkSetup& link = parts_.secrets->link;
  std::vector<Key32> keys{beacon_key(*own_.self().crypto, own_.self().network, link.network_key)};
  if (link.previous_key)
    keys.push_back(beacon_key(*own_.self().crypto, own_.self().network, link.previous_key));
  discovery_ = std::make_unique<Discovery>(core_, own_addresses_->facts(), std::move(keys));
}

void Connectivity::advertise(const wire::AddressList& addresses) {
  own_.set_addresses(addresses);
  network_->sign_peer_record(own_.self());
}

void Connectivity::follow_addresses(Time now) {
  const bool seeds_changed = seeds_->tick(now);
  const wire::AddressList addresses = own_addresses_->update(now, seeds_->addresses(), seeds_changed);
  if (addresses != own_.self().addresses) {
    advertise(addresses);
    core_.on_addresses(now);
    std::string text;
    for (const Address& address : addresses) text += (text.empty() ? "" : ",") + to_text(address);
    log_.line(now, LinkId{}, "address.changed", {.address = text});
  }
  if (discovery_) discovery_->tick(now);
  monitor_->tick(now);
}

Result<bool> Connectivity::reload_network_keys(Time now) {
  auto reloaded = keys_.reload(now);
  printed_keys_ = nullptr;
  announce_keys(now, reloaded && *reloaded);
  follow_keys(now);
  return reloaded;
}

void Connectivity::announce_keys(Time now, bool have_changed) {
  if (have_changed) network_->on_keys_changed();
  if (have_changed && discovery_) start_discovery();
  const LinkSetup* lasting = &keys_.lasting_keys();
  if (std::exchange(printed_keys_, lasting) == lasting && !have_changed) return;
  const std::string before{own_.self().key_prints};
  own_.print_keys(*lasting);
  if (own_.self().key_prints != before) core_.on_keys_changed(now);
}

void Connectivity::start_address_check(Time now) {
  network_->expect_checks(now + AddressChecks::check_within);
  core_.address_checks().start(now);
}

void Connectivity::check_limits(TightLimits& limits) const {
  const std::size_t leaves = std::min(core_.leaves().size(), network_->links());
  limits.check("links (limits.links_max)", network_->links() - leaves, parts_.settings.links_max);
  limits.check("leaves (limits.leaves_max)", leaves, parts_.settings.leaf_links_max);
}

// The ticks poll the discovery sockets, and the name lookups of a peer that seeks its seeds.
bool Connectivity::needs_frequent_ticks() const {
  return network_->is_restless() || discovery_ ||
         (core_.membership().active().empty() && !parts_.settings.join.empty());
}

bool Connectivity::has_joined(Time now) const {
  return !core_.membership().active().empty() || core_.membership().is_last_node() ||
         (parts_.settings.join.empty() && core_.joined() && now >= discovering_until_);
}

}  // namespace boato
