// SPDX-License-Identifier: Apache-2.0
// The engine's network port. It owns the sockets of a peer, and keeps its seeds, addresses and network keys
// current. Loop thread only.
#pragma once

#include "node/host/inspect/network_monitor.hpp"
#include "node/host/key_keeper.hpp"
#include "node/host/net/discovery.hpp"
#include "node/host/net/network.hpp"
#include "node/host/net/own_addresses.hpp"
#include "node/host/net/seed_list.hpp"
#include "node/host/own_description.hpp"
#include "overlay/core/inspect/tight_limits.hpp"
#include "overlay/link/knock_filter.hpp"

namespace boato {

class Connectivity final : public NetworkPort {
 public:
  Connectivity(const HostParts& parts, OwnDescription& own, const Network::Parts& network);

  // Binds the addresses. Errors: unreachable, bad_config.
  Result<void> open(Time now, bool remembers_peers);
  void follow_addresses(Time now);
  Result<bool> reload_network_keys(Time now);
  // Takes the keys that have come over the links.
  void follow_keys(Time now) { announce_keys(now, keys_.follow(now)); }
  [[nodiscard]] std::string key_fault() const { return keys_.fault(); }
  void start_address_check(Time now);
  void check_limits(TightLimits& limits) const;
  [[nodiscard]] bool has_joined(Time now) const;
  [[nodiscard]] bool needs_frequent_ticks() const;

  void send(Time now, LinkId link, Flow flow, Bytes envelope, EventRef body) override {
    network_->send(now, link, flow, envelope, std::move(body));
  }
  void dial(Time now, const DialWish& wish) override {
    seeds_->on_dial(now, wish);
    network_->dial(now, wish);
  }
  void close(Time now, LinkId link, CloseReason why) override { network_->close(now, link, why); }
  void flush(Time now) override { network_->flush(now); }
  bool report(Time now) override { return network_->report(now); }
  void stop_accepting() override { network_->stop_accepting(); }
  [[nodiscard]] bool flushed() const override { return network_->flushed(); }
  void close_all(Time now, CloseReason why) override { network_->close_all(now, why); }
  [[nodiscard]] bool has_links() const override { return !network_->empty(); }

  [[nodiscard]] Network& network() { return *network_; }
  [[nodiscard]] SeedList& seeds() { return *seeds_; }
  [[nodiscard]] const NetworkMonitor& monitor() const { return *monitor_; }

 private:
  void start_discovery();
  void announce_keys(Time now, bool have_changed);
  void advertise(const wire::AddressList& addresses);

  const HostParts& parts_;
  OwnDescription& own_;
  PeerCore& core_;
  HostLog& log_;
  KeyKeeper keys_{parts_, core_.key_exchange(), log_};
  const LinkSetup* printed_keys_ = nullptr;
  KnockFilter knocks_;
  std::unique_ptr<Network> network_;
  std::unique_ptr<SeedList> seeds_;
  std::unique_ptr<OwnAddresses> own_addresses_;
  std::unique_ptr<Discovery> discovery_;  // null unless network.discover is set
  std::unique_ptr<NetworkMonitor> monitor_;
  Time discovering_until_{};  // a peer without seeds waits so long for a neighbour before it is ready
};

}  // namespace boato
