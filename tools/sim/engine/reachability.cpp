// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/engine/reachability.hpp"

#include "overlay/base/mix.hpp"

#include <algorithm>
#include <cmath>

namespace boato::sim {
namespace {
constexpr double extra_gateway_share = 0.2;  // of the public peers
}  // namespace

void Reachability::add_peer() {
  const auto peer = static_cast<std::uint32_t>(places_.size());
  Place& place = places_.emplace_back();
  // The share is met exactly at every size of the world.
  place.outbound_only = peer >= seeds_ && outbound_count_ < std::lround(plan_.outbound_only * (peer + 1));
  outbound_count_ += place.outbound_only ? 1 : 0;
  place.listens = !place.outbound_only || !rng_.chance(plan_.no_listener);

  const bool gateway = peer < plan_.seeds_needed();
  const std::uint32_t segment = gateway ? peer : static_cast<std::uint32_t>(rng_.below(plan_.segments));
  place.segments = 1U << segment;
  if (gateway || (!place.outbound_only && segment + 1 < plan_.segments && rng_.chance(extra_gateway_share)))
    place.segments |= 2U << segment;
}

bool Reachability::can_dial(std::uint32_t from, std::uint32_t to) const {
  if (map_) return map_->can_dial(from, to);
  if (places_[to].outbound_only || (places_[from].segments & places_[to].segments) == 0) return false;
  const auto [low, high] = std::minmax(from, to);
  if (low < seeds_) return true;
  // One draw per pair, without a table of all pairs.
  return !Rng{mix(salt_ ^ (std::uint64_t{low} << 32 | high))}.chance(plan_.blocked_pairs);
}

bool Reachability::connects(const std::function<bool(std::uint32_t)>& running, std::uint32_t known) const {
  const auto is_hub = [&](std::uint32_t peer) { return peer < known && !outbound_only(peer); };
  std::vector<std::uint32_t> unreached;
  for (std::uint32_t peer = 0; peer < places_.size(); ++peer)
    if (running(peer)) unreached.push_back(peer);
  const auto first = std::ranges::find_if(unreached, is_hub);
  if (first == unreached.end()) return unreached.empty();
  std::vector<std::uint32_t> hubs{*first};
  unreached.erase(first);
  while (!hubs.empty()) {
    const std::uint32_t hub = hubs.back();
    hubs.pop_back();
    std::erase_if(unreached, [&](std::uint32_t peer) {
      if (!can_dial(peer, hub)) return false;
      if (is_hub(peer)) hubs.push_back(peer);
      return true;
    });
  }
  return unreached.empty();
}

}  // namespace boato::sim
