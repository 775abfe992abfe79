// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/cluster/sim_network.hpp"

#include "tools/sim/engine/full_transport.hpp"
#include "tools/sim/engine/light_transport.hpp"

namespace boato::sim {

SimNetwork::SimNetwork(const WorldOptions& options, Scheduler& scheduler, PeerTable& peers, Rng& rng)
    : scheduler_{scheduler},
      peers_{peers},
      full_links_{options.full_links},
      conditions_{options.network, rng.fork("conditions"), options.map},
      reach_{options.reach, options.seeds, Rng{options.seed}.fork("reachability"), options.map},
      transport_rng_{rng.fork("transport")} {}

void SimNetwork::attach(TransportHost& host) {
  if (full_links_)
    transport_ = std::make_unique<FullTransport>(host, scheduler_.heap(), conditions_, transport_rng_,
                                                 peers_.crypto(), peers_.network_id(), peers_.slabs());
  else
    transport_ = std::make_unique<LightTransport>(host, scheduler_.heap(), conditions_, transport_rng_);
}

std::uint32_t SimNetwork::add_peer() {
  reach_.add_peer();
  conditions_.add_peer();
  return peers_.add(reach_.listens(peers_.size()));
}

std::uint32_t SimNetwork::other_end(std::uint32_t peer, LinkId link) const {
  const auto ends = transport_->ends(link);
  return ends[0] == peer ? ends[1] : ends[0];
}

}  // namespace boato::sim
