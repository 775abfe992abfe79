// SPDX-License-Identifier: Apache-2.0
// Decides which peers can dial each other: NATs, firewalled segments and blocked pairs. Reachability is not a
// fault. It is fixed for the life of a world, and an open connection carries data in both directions.
#pragma once

#include "overlay/base/rng.hpp"
#include "tools/sim/engine/network_map.hpp"

#include <cstdint>
#include <functional>
#include <vector>

namespace boato::sim {

struct ReachPlan {
  static constexpr std::uint32_t segments_max = 7;  // the longest path that relays find has 8 hops

  double outbound_only = 0;    // share of all peers that nobody can dial; seeds are never among them
  double no_listener = 0;      // share of those that know it and advertise no address
  std::uint32_t segments = 1;  // in a line; only peers that share a segment can dial each other
  double blocked_pairs = 0;    // share of the pairs of non-seeds in which neither can dial the other

  [[nodiscard]] bool restricted() const { return outbound_only > 0 || segments > 1 || blocked_pairs > 0; }
  // Seed i is the gateway between the segments i and i + 1, so the seeds alone connect all peers.
  [[nodiscard]] std::uint32_t seeds_needed() const { return segments - 1; }
};

class Reachability {
 public:
  Reachability(const ReachPlan& plan, std::uint32_t seeds, Rng rng, const NetworkMap* map = nullptr)
      : plan_{plan}, map_{map}, seeds_{seeds}, rng_{rng}, salt_{rng_.next()} {}

  void add_peer();

  [[nodiscard]] bool can_dial(std::uint32_t from, std::uint32_t to) const;
  [[nodiscard]] bool outbound_only(std::uint32_t peer) const { return places_[peer].outbound_only; }
  [[nodiscard]] bool listens(std::uint32_t peer) const {
    return map_ ? map_->listens(peer) : places_[peer].listens;
  }
  // Whether the running public peers with an index below `known` are connected, and every other running peer
  // can dial one of them.
  [[nodiscard]] bool connects(const std::function<bool(std::uint32_t)>& running, std::uint32_t known) const;

 private:
  struct Place {
    std::uint32_t segments = 0;  // one bit each
    bool outbound_only = false;
    bool listens = true;
  };

  ReachPlan plan_;
  const NetworkMap* map_;
  std::uint32_t seeds_;
  Rng rng_;
  std::uint64_t salt_;
  std::vector<Place> places_;
  std::uint32_t outbound_count_ = 0;
};

}  // namespace boato::sim
