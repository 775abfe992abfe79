// SPDX-License-Identifier: Apache-2.0
// Checks the overlay at rest, when faults and publishing have been over for a while.
//   views, mesh   Both ends of a link agree on its role.
//   island        The active links connect all running peers.
//   directory     All peers know the same topics, with the same creation records and contacts.
//   caps          Links and caches stay within their limits.
#pragma once

#include "tools/sim/checkers/reporter.hpp"
#include "tools/sim/cluster/cluster.hpp"

#include <cstdint>
#include <set>
#include <tuple>

namespace boato::sim {

class OverlayChecker {
 public:
  static constexpr Duration sample_interval = std::chrono::seconds{3};

  OverlayChecker(const Cluster& cluster, Reporter reporter) : cluster_{cluster}, reporter_{reporter} {}

  // A splice or a mesh change makes a link one-sided for a moment. Only a link that is one-sided in several
  // samples is a violation. True means that the caller must sample again after sample_interval.
  [[nodiscard]] bool sample_links();
  void check_connected() const;
  void check_directories() const;
  // It also checks the invariants of the cores.
  void check_limits() const;

 private:
  using LinkRoles =
      std::set<std::tuple<std::uint32_t, std::uint32_t, std::uint32_t>>;  // peer, other end, role

  [[nodiscard]] LinkRoles one_sided_links() const;

  const Cluster& cluster_;
  Reporter reporter_;
  LinkRoles suspects_;
  int samples_ = 0;
};

}  // namespace boato::sim
