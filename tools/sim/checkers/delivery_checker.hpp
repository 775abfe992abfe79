// SPDX-License-Identifier: Apache-2.0
// Passes the frames, deliveries and notices of the peers to the delivery oracle, whose rules are listed in
// oracles/ghost.hpp. It adds one rule:
//   pattern   A pattern opens only topics that a peer has created.
#pragma once

#include "overlay/core/base/frame.hpp"
#include "tools/sim/checkers/reporter.hpp"
#include "tools/sim/cluster/cluster.hpp"
#include "tools/sim/oracles/ghost.hpp"

namespace boato::sim {

class DeliveryChecker {
 public:
  DeliveryChecker(const Cluster& cluster, Reporter reporter, Ghost& ghost)
      : cluster_{cluster}, reporter_{reporter}, ghost_{ghost} {}

  // Counts the copies of events that reach the peer.
  void on_frame(const SimPeer& peer, const Frame& frame);
  [[nodiscard]] Ghost::Heard on_delivery(const SimPeer& peer, const Delivery& delivery);
  void on_gap(const SimPeer& peer, const GapNotice& gap);
  void on_notice(const SimPeer& peer, const TopicNotice& notice);
  void on_disk_wiped();

 private:
  const Cluster& cluster_;
  Reporter reporter_;
  Ghost& ghost_;
};

}  // namespace boato::sim
