// SPDX-License-Identifier: Apache-2.0
#include "overlay/fleet/placement.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/base/mix.hpp"

#include <algorithm>
#include <tuple>

namespace boato {
namespace {

// How many of the other replicas would fail together with a host.
struct Overlap {
  std::size_t site = 0, address = 0;
  auto operator<=>(const Overlap&) const = default;
};

std::vector<const StorageHost*> hosts_among(std::span<const StorageHost> hosts, std::span<const PeerId> ids) {
  std::vector<const StorageHost*> found;
  for (const StorageHost& host : hosts)
    if (std::ranges::count(ids, host.id) > 0) found.push_back(&host);
  return found;
}

Overlap overlap_with(const StorageHost& host, const std::vector<const StorageHost*>& replicas) {
  Overlap overlap;
  for (const StorageHost* other : replicas) {
    if (other == &host) continue;
    overlap.site += other->site == host.site ? 1 : 0;
    overlap.address += other->address == host.address ? 1 : 0;
  }
  return overlap;
}

}  // namespace

std::vector<PeerId> place_replicas(const TopicId& topic, std::span<const StorageHost> hosts,
                                   std::size_t wanted, std::span<const PeerId> stay,
                                   StorageHost::Standing worst) {
  std::vector<PeerId> chosen{stay.begin(), stay.end()};
  std::vector<const StorageHost*> replicas = hosts_among(hosts, stay);
  const auto key = get_be<std::uint64_t>(view(topic).data());
  const auto cost = [&](const StorageHost& host) {
    return std::tuple{host.standing, overlap_with(host, replicas), host.load, mix(key ^ ring_place(host.id))};
  };
  while (chosen.size() < wanted) {
    const StorageHost* best = nullptr;
    for (const StorageHost& host : hosts)
      if (host.standing <= worst && std::ranges::count(chosen, host.id) == 0 &&
          (!best || cost(host) < cost(*best)))
        best = &host;
    if (!best) break;
    chosen.push_back(best->id);
    replicas.push_back(best);
  }
  return chosen;
}

// A move for load never raises the overlap, and a move for spread lowers it, so the moves come to an end.
std::optional<PeerId> better_host(std::span<const StorageHost> hosts, const wire::ReplicaSet& replicas,
                                  const PeerId& from) {
  using Standing = StorageHost::Standing;
  const StorageHost& own = *std::ranges::find(hosts, from, &StorageHost::id);
  std::vector<const StorageHost*> others = hosts_among(hosts, replicas.voters());
  std::erase(others, &own);
  const Overlap present = overlap_with(own, others);
  const bool is_at_one_site = present.site + 1 == replicas.size();
  const std::size_t tolerance = std::max<std::size_t>(2, own.load / 10);

  const StorageHost* best = nullptr;
  const auto cost = [&](const StorageHost& host) {
    return std::tuple{host.standing, overlap_with(host, others), host.load};
  };
  for (const StorageHost& host : hosts) {
    if (host.standing > Standing::relayed || replicas.has(host.id)) continue;
    const Overlap overlap = overlap_with(host, others);
    // A small site would otherwise get a replica of every topic.
    const bool spreads = overlap.site < present.site && (is_at_one_site || host.load < own.load);
    const bool evens = overlap <= present && host.load + tolerance < own.load;
    const bool is_worth_it =
        own.standing == Standing::unfit || (host.standing <= own.standing && (spreads || evens));
    if (is_worth_it && (!best || cost(host) < cost(*best))) best = &host;
  }
  return best ? std::optional{best->id} : std::nullopt;
}

}  // namespace boato
