// SPDX-License-Identifier: Apache-2.0
// What all clients of one peer share: the peer, its open topics, and who of the clients subscribes to what.
#pragma once

#include <boato/peer.hpp>

#include "node/config/config.hpp"
#include "node/health/monitor.hpp"
#include "node/server/gateways.hpp"
#include "node/server/group_memberships.hpp"
#include "node/server/peer_names.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>

namespace boato {

// Any method from any thread.
class Hub {
 public:
  Hub(Peer& peer, const Config& config) : peer_{peer}, network_{config.text("network.name")} {
    closed_network_ = !config.text("network.key_file").empty();
    payload_max_ = config.number("limits.payload_max");
  }

  [[nodiscard]] Peer& peer() { return peer_; }
  [[nodiscard]] const std::string& network() const { return network_; }
  [[nodiscard]] bool closed_network() const { return closed_network_; }
  [[nodiscard]] std::uint64_t payload_max() const { return payload_max_; }
  [[nodiscard]] std::chrono::seconds uptime() const;
  void set_joined() { joined_ = true; }
  [[nodiscard]] bool joined() const { return joined_; }

  // Recently used handles are cached, which saves a call to the peer's thread for each event.
  Result<std::shared_ptr<Topic>> topic(std::string_view name, std::optional<Contract> contract);
  void forget(std::string_view name);
  // Drops the handles that were not used since the previous call, so that the peer can release their topics.
  void drop_idle_topics();

  // Subscriptions of clients here, which no roster counts one by one.
  std::uint64_t add_subscription(std::string_view pattern);
  void remove_subscription(std::uint64_t token);
  // Those that take the topic; or all of its domain, by the name of that.
  [[nodiscard]] std::size_t subscriptions(std::string_view topic, std::string_view domain) const;
  [[nodiscard]] std::size_t subscriptions() const;

  [[nodiscard]] GroupMemberships& groups() { return groups_; }
  [[nodiscard]] PeerNames& names() { return names_; }
  [[nodiscard]] health::Monitor& health() { return health_; }
  [[nodiscard]] Gateways& gateways() { return gateways_; }

  // Asks the program to end, as TERM would.
  void ask_to_end();
  // Clients cannot use the name until its topic has replicas, or until it is released. They would otherwise
  // get receipts from an implicit topic.
  void reserve_name(const std::string& name);
  void release_name(const std::string& name);

 private:
  [[nodiscard]] Result<void> check_not_reserved(std::string_view name);
  using Handles = std::map<std::string, std::shared_ptr<Topic>, std::less<>>;
  static constexpr std::size_t generation_max = 1000;

  [[nodiscard]] std::shared_ptr<Topic> cached(std::string_view name);

  Peer& peer_;
  std::string network_;
  bool closed_network_ = false;
  std::uint64_t payload_max_ = 0;
  std::atomic<bool> joined_{false};
  GroupMemberships groups_;
  PeerNames names_{peer_};
  Gateways gateways_;
  health::Monitor health_{peer_};
  std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  mutable std::mutex mutex_;
  Handles recent_, older_;  // guarded by mutex_, as all below
  std::uint64_t next_token_ = 1;
  std::map<std::uint64_t, std::string> patterns_;
  std::set<std::string> reserved_;  // guarded by mutex_
};

}  // namespace boato
