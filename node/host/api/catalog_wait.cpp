// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/catalog_wait.hpp"

#include "node/engine/api/calls.hpp"
#include "node/host/api/peer_impl.hpp"
#include "overlay/fleet/node_register.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/wire/records.hpp"

namespace boato {
namespace {

// Both count from the last new record or rule.
constexpr Duration catalog_stall_max = std::chrono::seconds{15},
                   catalog_dial_within = std::chrono::seconds{5};

Error catalog_incomplete() {
  return {Errc::timeout, "this peer has not learned all topics of its overlay in time"};
}

Result<void> compare_with_neighbour(Engine& engine, Time since) {
  constexpr std::size_t asked_max = 3;
  std::vector<PeerId> others;
  for (const LinkInfo& link : engine.core().links().all())
    if ((link.flags & wire::flag_guest) == 0 && others.size() < asked_max) others.push_back(link.peer);
  for (const PeerId& other : others)
    if (engine.core().has_catalog_of(engine.now(), other, since)) return {};
  const bool is_alone = others.empty() && (engine.core().self().flags & wire::flag_guest) == 0;
  return is_alone ? Result<void>{} : catalog_incomplete();
}

Result<void> compare_with_storage_nodes(Engine& engine, Time since) {
  PeerCore& core = engine.core();
  if (!core.knows_nodes() || !core.joined()) return catalog_incomplete();
  std::vector<PeerId> nodes, absent;
  for (const auto& [id, node] : core.nodes().all())
    if (node.is_storage_node() && (id == core.self().id || !core.access().denied(id))) nodes.push_back(id);
  // A node that has just started may be the only storage node, and is not in its own register yet.
  if (nodes.empty())
    return is_register_complete(core) ? compare_with_neighbour(engine, since) : catalog_incomplete();
  std::size_t compared = 0;
  for (const PeerId& id : nodes) {
    if (id == core.self().id || core.has_catalog_of(engine.now(), id, since))
      ++compared;
    else if (!core.links().find(id) && !core.probe_node(engine.now(), id))
      absent.push_back(id);
  }
  // A node that has just joined knows nothing itself, so half is enough only if all others are down.
  if (2 * compared > nodes.size() || (2 * compared == nodes.size() && absent.size() == compared)) return {};
  if (2 * absent.size() <= nodes.size()) return catalog_incomplete();
  return Error{Errc::no_quorum,
               "the list of topics needs half of the storage nodes, and these cannot be reached: " +
                   core.nodes().names_of(absent)};
}

ApiCall<void> catalog_call(PeerCommon& peer, bool needs_storage_nodes) {
  Engine& engine = *peer.engine;
  if (peer.is_leaf && needs_storage_nodes)
    co_return Error{Errc::not_allowed, "a leaf knows only its own topics: run this at another node"};
  if (peer.is_leaf) co_return {};
  const Directory& directory = engine.core().directory();
  if (!needs_storage_nodes && (engine.core().self().flags & wire::flag_guest) == 0 &&
      !directory.is_catching_up())
    co_return {};
  const Time since = engine.now();
  Time grown_at = since;
  const auto learned = [&] { return directory.size() + engine.core().access().rules().size(); };
  for (std::size_t records = 0;; records = std::max(records, learned())) {
    const auto compared =
        (needs_storage_nodes ? compare_with_storage_nodes : compare_with_neighbour)(engine, since);
    if (compared || engine.now() - grown_at >
                        (compared.error().code == Errc::no_quorum ? catalog_dial_within : catalog_stall_max))
      co_return compared;
    const Time again = engine.now() + std::chrono::milliseconds{5};
    co_await engine.calls().sleep_until(again);
    if (learned() > records) grown_at = engine.now();
  }
}

ApiCall<void> subject_call(PeerCommon& peer, PeerId subject) {
  Engine& engine = *peer.engine;
  const Time until = engine.now() + catalog_dial_within;
  while (!engine.core().ask_for_rules(engine.now(), subject) && engine.core().links().parent()) {
    if (engine.now() > until)
      co_return Error{Errc::timeout, "the parent of this leaf has not sent that peer's rules in time"};
    const Time again = engine.now() + std::chrono::milliseconds{5};
    co_await engine.calls().sleep_until(again);
  }
  co_return {};
}

}  // namespace

bool is_register_complete(const PeerCore& core) {
  const NodeEntry* own = core.nodes().find(core.self().id);
  return core.knows_nodes() &&
         (core.self().role == NodeRole::program || (own && own->incarnation >= core.self().incarnation));
}

Result<void> await_rules_of(const Peer& peer, const PeerId& subject) {
  PeerCommon& common = *PeerAccess::impl(peer).common;
  return await_call(common, subject_call(common, subject));
}

Result<void> await_whole_catalog(const Peer& peer) {
  PeerCommon& common = *PeerAccess::impl(peer).common;
  return await_call(common, catalog_call(common, true));
}

Result<void> await_catalog(const Peer& peer) {
  PeerCommon& common = *PeerAccess::impl(peer).common;
  return await_call(common, catalog_call(common, false));
}

}  // namespace boato
