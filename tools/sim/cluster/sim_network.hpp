// SPDX-License-Identifier: Apache-2.0
// The network of a world: its conditions, which peers can dial each other, and the transport.
#pragma once

#include "tools/sim/cluster/peer_table.hpp"
#include "tools/sim/cluster/world_options.hpp"
#include "tools/sim/engine/transport.hpp"

#include <cstdint>
#include <memory>

namespace boato::sim {

class SimNetwork {
 public:
  SimNetwork(const WorldOptions& options, Scheduler& scheduler, PeerTable& peers, Rng& rng);

  // Creates the transport, which passes everything that arrives to `host`.
  void attach(TransportHost& host);
  // Adds a peer to the table too, and returns its index.
  std::uint32_t add_peer();

  [[nodiscard]] Conditions& conditions() { return conditions_; }
  [[nodiscard]] const Conditions& conditions() const { return conditions_; }
  [[nodiscard]] const Reachability& reach() const { return reach_; }
  [[nodiscard]] Transport& transport() { return *transport_; }
  [[nodiscard]] const Transport& transport() const { return *transport_; }
  [[nodiscard]] std::uint32_t other_end(std::uint32_t peer, LinkId link) const;

 private:
  Scheduler& scheduler_;
  PeerTable& peers_;
  bool full_links_;
  Conditions conditions_;
  Reachability reach_;
  Rng transport_rng_;
  std::unique_ptr<Transport> transport_;
};

}  // namespace boato::sim
