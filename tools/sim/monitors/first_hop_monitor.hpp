// SPDX-License-Identifier: Apache-2.0
// Records the peers to which a publisher sends a new batch.
#pragma once

#include "tools/sim/cluster/sim_network.hpp"
#include "tools/sim/metrics/latencies.hpp"

#include <cstdint>
#include <span>
#include <vector>

namespace boato::sim {

// A child of the publisher in the forwarding tree, with the part of the ring that it must cover.
struct FirstHop {
  std::uint32_t peer = 0;
  RingPart part;
};

class FirstHopMonitor {
 public:
  explicit FirstHopMonitor(const SimNetwork& network) : network_{network} {}

  // These two calls enclose the step in which the publisher sends the batch. The result is valid until the
  // next begin().
  void begin(std::uint32_t publisher);
  [[nodiscard]] std::span<const FirstHop> end();
  // Call it for each frame that carries events.
  void on_send(std::uint32_t peer, LinkId link, Bytes envelope);

  // The largest number of copies of one batch that a publisher has sent.
  [[nodiscard]] std::uint32_t copies_max() const { return copies_max_; }

 private:
  const SimNetwork& network_;
  std::uint32_t publisher_ = no_peer;
  std::vector<FirstHop> hops_;
  std::uint32_t copies_max_ = 0;
};

}  // namespace boato::sim
