// SPDX-License-Identifier: Apache-2.0
// Marks the links on which silence may be caused by congestion, and tells their peers.
//
// A false report of a failure causes dials, accusations and refutations, which make the congestion worse.
// A peer without a store is taken to have one narrow way out, so a delay on one of its links affects all.
// So does a lack of CPU time.
#pragma once

#include "overlay/core/base/peer_context.hpp"

#include <map>

namespace boato {

class RelayDriver;

class CongestionWatch {
 public:
  CongestionWatch(PeerContext& peer, const RelayDriver& relays) : peer_{peer}, relays_{relays} {}

  void on_transfer(Time now, LinkId id, const LinkTransfer& transfer, Time heard_at);
  // A timer has run so much later than planned.
  void on_timer(Time now, Duration late);
  // Call it every second.
  void review(Time now);
  [[nodiscard]] bool affects_all(Time now) const {
    return now < std::max(all_until_, starved_until_) || is_behind_slow_relay_;
  }
  [[nodiscard]] bool affects(Time now, const LinkInfo& link) const;

 private:
  void pass_to_relayed_links(const LinkInfo& carrier);

  PeerContext& peer_;
  const RelayDriver& relays_;
  std::map<LinkId, Time> until_;
  Time all_until_{}, starved_until_{};
  Time late_until_{};  // a leaky bucket of lateness
  bool is_behind_slow_relay_ = false;
};

}  // namespace boato
