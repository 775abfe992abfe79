// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/monitors/first_hop_monitor.hpp"

#include "overlay/wire/event_messages.hpp"

#include <algorithm>

namespace boato::sim {

void FirstHopMonitor::begin(std::uint32_t publisher) {
  publisher_ = publisher;
  hops_.clear();
}

std::span<const FirstHop> FirstHopMonitor::end() {
  publisher_ = no_peer;
  copies_max_ = std::max(copies_max_, static_cast<std::uint32_t>(hops_.size()));
  return hops_;
}

void FirstHopMonitor::on_send(std::uint32_t peer, LinkId link, Bytes envelope) {
  if (peer != publisher_) return;
  wire::Cast cast;
  if (wire::decode(envelope, cast) && cast.hops == 0)
    hops_.push_back({network_.other_end(peer, link), {cast.lo, cast.hi}});
}

}  // namespace boato::sim
