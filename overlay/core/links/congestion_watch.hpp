// SPDX-License-Identifier: Apache-2.0
// Marks the links on which silence may be caused by congestion, and tells their peers.
//
// A false report of a failure causes dials, accusations and refutations, which make the congestion worse.
// A peer without a store is taken to have one narrow way out, so a delay on one of its links affects all.
#pragma once

#include "overlay/core/base/peer_context.hpp"

#include <map>

namespace boato {

class CongestionWatch {
 public:
  explicit CongestionWatch(PeerContext& peer) : peer_{peer} {}

  void on_transfer(Time now, LinkId id, const LinkTransfer& transfer, Time heard_at);
  // Call it every second.
  void review(Time now);
  [[nodiscard]] bool affects_all(Time now) const { return now < all_until_; }

 private:
  PeerContext& peer_;
  std::map<LinkId, Time> until_;
  Time all_until_{};
};

}  // namespace boato
