// SPDX-License-Identifier: Apache-2.0
// What all clients of one peer share: the peer, its open topics, and who of the clients subscribes to what.
#pragma once

#include <boato/peer.hpp>

#include "node/health/monitor.hpp"
#include "node/server/hub/group_memberships.hpp"
#include "node/server/hub/peer_names.hpp"
#include "node/util/json.hpp"
#include "node/util/log_history.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>

namespace boato {

// What the requests need from the program that runs the peer.
struct HubOwner {
  std::string network = "default";
  bool closed_network = false;
  std::uint64_t payload_max = std::uint64_t{1} << 20;
  std::shared_ptr<const LogHistory> log = std::make_shared<LogHistory>();
  std::function<void()> end = [] {};  // runs after the requests `close` and `leave`
  std::function<Json()> gateway_status = [] { return Json::array(); };
  std::function<void(std::vector<Metric>&)> add_gateway_metrics = [](std::vector<Metric>&) {};
};

// Any method from any thread.
class Hub {
 public:
  Hub(Peer& peer, HubOwner owner) : peer_{peer}, owner_{std::move(owner)} {}

  [[nodiscard]] Peer& peer() { return peer_; }
  [[nodiscard]] const HubOwner& owner() const { return owner_; }
  [[nodiscard]] const std::string& network() const { return owner_.network; }
  [[nodiscard]] bool closed_network() const { return owner_.closed_network; }
  [[nodiscard]] std::uint64_t payload_max() const { return owner_.payload_max; }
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
  const HubOwner owner_;
  std::atomic<bool> joined_{false};
  GroupMemberships groups_;
  PeerNames names_{peer_};
  health::Monitor health_{peer_};
  std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  mutable std::mutex mutex_;
  Handles recent_, older_;  // guarded by mutex_, as all below
  std::uint64_t next_token_ = 1;
  std::map<std::uint64_t, std::string> patterns_;
  std::set<std::string> reserved_;  // guarded by mutex_
};

}  // namespace boato
