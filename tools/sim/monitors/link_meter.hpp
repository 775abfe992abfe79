// SPDX-License-Identifier: Apache-2.0
// Measures the bytes that each peer sends to each other one during a period.
#pragma once

#include "tools/sim/cluster/cluster.hpp"

#include <cstdint>
#include <vector>

namespace boato::sim {

// One direction of all connections between two peers.
struct LinkRate {
  std::uint32_t from = 0, to = 0;
  double bytes_per_s = 0;
};

class LinkMeter {
 public:
  // The period begins now.
  explicit LinkMeter(const Cluster& cluster)
      : cluster_{cluster}, began_{cluster.now()}, before_{cluster.network.transport().sent_bytes()} {}

  // The rates of the period until now, without the silent links.
  [[nodiscard]] std::vector<LinkRate> rates() const;

 private:
  const Cluster& cluster_;
  Time began_;
  std::vector<std::uint64_t> before_;
};

}  // namespace boato::sim
