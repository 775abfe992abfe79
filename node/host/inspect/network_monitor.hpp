// SPDX-License-Identifier: Apache-2.0
// Finds the problems of this peer's network, and logs when each begins and ends. Loop thread only.
#pragma once

#include <boato/network.hpp>

#include "node/host/net/seed_list.hpp"

#include <vector>

namespace boato {

class NetworkMonitor {
 public:
  // `remembers`: the data folder names peers of an earlier run. All references must outlive the monitor.
  NetworkMonitor(Time now, const Settings& settings, bool remembers, PeerCore& core, const Network& network,
                 const SeedList& seeds, HostLog& log);

  void tick(Time now);
  [[nodiscard]] std::vector<NetworkProblem> problems(Time now) const;

 private:
  [[nodiscard]] bool linked_to_a_node() const;
  void find_isolation(Time now, std::vector<NetworkProblem>& out) const;
  void find_shared_identities(Time now, std::vector<NetworkProblem>& out) const;
  void find_different_settings(Time now, std::vector<NetworkProblem>& out) const;

  const Settings& settings_;
  PeerCore& core_;
  const Network& network_;
  const SeedList& seeds_;
  HostLog& log_;
  bool expects_peers_;
  Time last_linked_;
  Time awaited_until_;  // a peer without seeds counts as cut off until then, and as the only one afterwards
  Time next_report_{};
  std::vector<NetworkProblem> logged_;
};

}  // namespace boato
