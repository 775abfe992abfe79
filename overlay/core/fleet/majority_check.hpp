// SPDX-License-Identifier: Apache-2.0
// Finds out whether this peer still reaches a majority, after half of its links have broken. A storage node
// also does so when it starts.
//
// The register lists a node as up until a probe of it has failed, and NodeWatch probes few nodes at a time.
// A peer on the small side of a partition would meanwhile take that side for the overlay. So it doubts its
// majority until it has links to enough nodes, or the register lists all others as down.
#pragma once

#include "overlay/core/fleet/node_watch.hpp"

#include <deque>

namespace boato {

class MajorityCheck {
 public:
  MajorityCheck(PeerContext& peer, NodeWatch& watch) : peer_{peer}, watch_{watch} {}

  // Call it when the register has changed.
  void on_nodes_changed(Time now);
  // A link to a peer that is no guest has fallen silent or was reset, and has left the link table.
  void on_break(Time now);
  // Call it when a link has come up, and every second.
  void review(Time now);

 private:
  PeerContext& peer_;
  NodeWatch& watch_;
  std::deque<Time> breaks_;
  Time probe_at_{};
  bool has_had_majority_ = false;  // of three nodes or more
};

}  // namespace boato
