// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/replicas/replica_placer.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/effects/home_relays.hpp"
#include "overlay/interest/predicate.hpp"
#include "overlay/membership/checkpoint_seal.hpp"
#include "overlay/membership/placement_rule.hpp"
#include "overlay/replica/choice.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

// Peers with the same first address count as one host.
std::uint64_t host_of(const wire::AddressList& addresses) {
  if (addresses.empty()) return 0;
  const std::byte* ip = std::as_bytes(std::span{addresses[0].ip}).data();
  return get_be<std::uint64_t>(ip) * 31 + get_be<std::uint64_t>(ip + 8);
}

bool is_selected(const Predicate& place, const NodeEntry& node) {
  std::vector<Attribute> tags;
  return wire::decode_attributes(node.attributes, tags) && place.matches({tags, nullptr});
}

}  // namespace

bool ReplicaPlacer::fits(Time now, const Needs& needs, const PeerId& id, std::uint32_t flags) const {
  return (needs.contract.durability != Durability::disk || (flags & wire::flag_storage) != 0) &&
         (flags & wire::flag_guest) == 0 && (!needs.is_sealed || (flags & wire::flag_endorses) != 0) &&
         (!wire::is_extended(needs.contract) || (flags & wire::flag_lifecycle) != 0) &&
         (!wire::is_unsigned(needs.contract) || (flags & wire::flag_unsigned_topics) != 0) &&
         (id != peer_.self.id || !peer_.handing_over) && peer_.may_store(now, id, needs.name);
}

bool ReplicaPlacer::accepts_replica(Time now, const TopicRecord& record) const {
  return peer_.self.role != NodeRole::relay && peer_.may_store(now, peer_.self.id, record.name);
}

StorageHost::Standing ReplicaPlacer::standing_of(const NodeEntry& node) const {
  using Standing = StorageHost::Standing;
  const LinkInfo* link = peer_.links.find(node.id);
  // The record of a node that has just restarted may still be on its way.
  const bool is_back =
      link && (link->incarnation > node.incarnation || node.phase == wire::NodePhase::running);
  if (node.id != peer_.self.id && !is_back && (!node.up() || node.phase != wire::NodePhase::running))
    return Standing::down;
  const bool relayed = node.id == peer_.self.id ? accepts_no_connections(peer_.self, peer_.links)
                                                : (link && needs_relays(*link)) || node.addresses.empty();
  return relayed ? Standing::relayed : Standing::up;
}

std::vector<StorageHost> ReplicaPlacer::hosts(Time now, const Needs& needs,
                                              std::span<const PeerId> replicas) const {
  using Standing = StorageHost::Standing;
  const auto place = Predicate::parse(needs.place.empty() ? "TRUE" : needs.place);
  std::vector<StorageHost> found;
  const auto is_listed = [&](const PeerId& id) {
    return std::ranges::count(found, id, &StorageHost::id) > 0;
  };
  for (const auto& [id, node] : peer_.nodes.all()) {
    const bool fit = node.is_storage_node() && fits(now, needs, id, node.flags) && place &&
                     (place->takes_all() || is_selected(*place, node));
    if (fit || std::ranges::count(replicas, id) > 0)
      found.push_back(
          {id, fit ? standing_of(node) : Standing::unfit, node.site, host_of(node.addresses), load_of(id)});
  }
  for (const LinkInfo& link : peer_.links.all())
    if ((link.flags & wire::flag_register) == 0 && needs.place.empty() &&
        fits(now, needs, link.peer, link.flags) && !is_listed(link.peer))
      found.push_back({link.peer, Standing::unlisted, {}, host_of(link.addresses), load_of(link.peer)});
  for (const PeerId& id : replicas)
    if (!is_listed(id)) found.push_back({id, Standing::unfit, {}, 0, 0});
  return found;
}

// A replica in memory must be linked, since a peer that is known only from gossip may be gone.
wire::ReplicaSet ReplicaPlacer::choose_programs(Time now, const TopicId& topic, const Needs& needs,
                                                std::size_t wanted, std::span<const PeerId> stay) const {
  const Self& self = peer_.self;
  const auto is_candidate = [&](const PeerId& id, std::uint32_t flags) {
    // A peer of this release with a store is a node, even if its record has not arrived yet.
    constexpr std::uint32_t node_flags = wire::flag_register | wire::flag_storage;
    return needs.place.empty() && !peer_.nodes.find(id) && (flags & node_flags) != node_flags &&
           fits(now, needs, id, flags);
  };
  std::vector<Candidate> candidates;
  if (self.role == NodeRole::program && is_candidate(self.id, self.flags))
    candidates.push_back({self.id, host_of(self.addresses), true, accepts_no_connections(self, peer_.links)});
  for (const LinkInfo& link : peer_.links.all())
    if (is_candidate(link.peer, link.flags))
      candidates.push_back({link.peer, host_of(link.addresses), true, needs_relays(link)});
  for (const KnownPeer& known : peer_.membership.passive())
    if (needs.contract.durability == Durability::disk && !peer_.handing_over &&
        is_candidate(known.id, known.flags))
      candidates.push_back({known.id, host_of(known.addresses), false});
  return choose_replicas(*self.crypto, topic, candidates, static_cast<std::uint32_t>(wanted), stay);
}

FirstReplicas ReplicaPlacer::choose_first(Time now, const TopicId& topic, std::string_view name,
                                          const Contract& contract, std::span<const PeerId> silent) const {
  using Standing = StorageHost::Standing;
  const Needs needs{name, contract, contract.place};
  FirstReplicas first;
  if (peer_.nodes.storage_nodes() == 0) {
    first.set = choose_programs(now, topic, needs, contract.replicas, {});
  } else {
    std::vector<StorageHost> eligible = hosts(now, needs, {});
    for (StorageHost& host : eligible)
      if (std::ranges::count(silent, host.id) > 0) host.standing = Standing::down;
    first.set = wire::ReplicaSet{place_replicas(topic, eligible, contract.replicas, {}, Standing::down)};
  }
  for (const PeerId& replica : first.set.voters()) {
    const auto add = [&](const auto& peer) {
      first.incarnations.push_back(peer.incarnation);
      first.addresses.push_back(peer.addresses);
    };
    if (replica == peer_.self.id)
      add(peer_.self);
    else if (const LinkInfo* link = peer_.links.find(replica))
      add(*link);
    else if (const NodeEntry* node = peer_.nodes.find(replica))
      add(*node);
    else
      add(*std::ranges::find(peer_.membership.passive(), replica, &KnownPeer::id));
  }
  return first;
}

std::vector<PeerId> ReplicaPlacer::absent_of(const wire::ReplicaSet& set,
                                             std::span<const PeerId> silent) const {
  std::vector<PeerId> absent;
  std::ranges::copy_if(set.voters(), std::back_inserter(absent), [&](const PeerId& id) {
    const NodeEntry* node = peer_.nodes.find(id);
    return std::ranges::count(silent, id) > 0 || (node && standing_of(*node) == StorageHost::Standing::down);
  });
  return absent;
}

wire::ReplicaSet ReplicaPlacer::choose(Time now, const TopicRecord& record, std::size_t wanted,
                                       std::span<const PeerId> stay) const {
  const Needs needs{record.name, record.contract, placement_of(record), is_sealed(record)};
  if (peer_.nodes.storage_nodes() == 0) return choose_programs(now, record.id, needs, wanted, stay);
  return wire::ReplicaSet{
      place_replicas(record.id, hosts(now, needs, stay), wanted, stay, StorageHost::Standing::unlisted)};
}

std::vector<PeerId> ReplicaPlacer::spares(Time now, const TopicRecord& record, std::size_t wanted,
                                          std::span<const PeerId> stay) const {
  const Needs needs{record.name, record.contract, placement_of(record), is_sealed(record)};
  std::vector<PeerId> found;
  if (peer_.nodes.storage_nodes() == 0) {
    const wire::ReplicaSet all =
        choose_programs(now, record.id, needs, wire::voters_max, record.replicas.voters());
    std::ranges::copy_if(all.voters(), std::back_inserter(found),
                         [&](const PeerId& id) { return !record.replicas.has(id); });
    // A set has an odd size, which would hide a single spare.
    for (const LinkInfo& link : peer_.links.all())
      if (found.empty() && needs.place.empty() && !record.replicas.has(link.peer) &&
          !peer_.nodes.find(link.peer) && fits(now, needs, link.peer, link.flags))
        found.push_back(link.peer);
  } else {
    std::vector<StorageHost> eligible = hosts(now, needs, stay);
    for (StorageHost& host : eligible)
      if (record.replicas.has(host.id)) host.standing = StorageHost::Standing::unfit;
    found = place_replicas(record.id, eligible, stay.size() + wanted, stay, StorageHost::Standing::unlisted);
    found.erase(found.begin(), found.begin() + static_cast<std::ptrdiff_t>(stay.size()));
  }
  found.resize(std::min(found.size(), wanted));
  return found;
}

std::optional<PeerId> ReplicaPlacer::better_host(Time now, const TopicRecord& record) const {
  const Needs needs{record.name, record.contract, placement_of(record), is_sealed(record)};
  const std::vector<StorageHost> all = hosts(now, needs, record.replicas.voters());
  const bool is_unfit =
      std::ranges::find(all, peer_.self.id, &StorageHost::id)->standing == StorageHost::Standing::unfit;
  if (!is_unfit && !peer_.config.fleet.rebalance) return std::nullopt;
  return boato::better_host(all, record.replicas, peer_.self.id);
}

std::size_t ReplicaPlacer::load_of(const PeerId& id) const {
  const std::uint64_t revision = peer_.directory.declarations_revision();
  if (std::exchange(loads_revision_, revision) != revision) {
    loads_.clear();
    peer_.directory.each([&](const TopicRecord& record) {
      for (const PeerId& replica : record.replicas.voters()) ++loads_[replica];
    });
  }
  const auto at = loads_.find(id);
  return at == loads_.end() ? 0 : at->second;
}

}  // namespace boato
