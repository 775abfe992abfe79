// SPDX-License-Identifier: Apache-2.0
#include <boato/nodes.hpp>

#include "node/engine/api/topic_calls.hpp"
#include "node/host/api/catalog_wait.hpp"
#include "node/host/api/identities.hpp"
#include "node/host/api/peer_impl.hpp"
#include "node/host/api/quorum_check.hpp"
#include "node/util/printable.hpp"
#include "overlay/base/text.hpp"
#include "overlay/fleet/node_register.hpp"
#include "overlay/membership/genesis.hpp"
#include "overlay/wire/attributes.hpp"

#include <algorithm>

namespace boato {
namespace {

// In a larger register, the nodes' own probes must do.
constexpr std::size_t probed_nodes_max = 16;
constexpr Duration node_poll_every = std::chrono::milliseconds{20};
constexpr Duration forget_probe_within = std::chrono::seconds{3};

std::optional<NodeInfo::Tag> tag_of_value(const Value& value) {
  if (const auto* flag = std::get_if<bool>(&value)) return *flag;
  if (const auto* whole = std::get_if<std::int64_t>(&value)) return *whole;
  if (const auto* real = std::get_if<double>(&value)) return *real;
  if (const auto* words = std::get_if<std::string_view>(&value)) return std::string{*words};
  if (const auto* raw = std::get_if<Bytes>(&value)) return to_hex(*raw);
  return std::nullopt;
}

NodeInfo::State state_of(const PeerCore& core, const NodeEntry& node) {
  const LinkInfo* link = core.links().find(node.id);
  // A node of an older release does not say that it has returned.
  if (node.up() || (link && (link->flags & wire::flag_register) == 0)) return NodeInfo::State::up;
  return node.gone() ? NodeInfo::State::left : NodeInfo::State::down;
}

NodeInfo describe_node(const PeerCore& core, const NodeEntry& node) {
  NodeInfo info;
  info.id = node.id;
  info.name = core.nodes().name_of(node.id);
  info.version = node.release;
  info.site = node.site;
  info.state = state_of(core, node);
  info.since =
      WallTime{Duration{static_cast<Duration::rep>(std::min(node.state_since_us(), creation_time_max))}};
  info.stores = node.stores;
  info.on_disk = node.stores && (node.flags & wire::flag_storage) != 0;
  info.joining = node.is_storage_node() && node.seniority == 0;
  info.old_copy = node.missed.has_value();
  info.replicas = core.replicas_at(node.id);
  std::vector<Attribute> attributes;
  std::ignore = wire::decode_attributes(node.attributes, attributes);
  for (const Attribute& attribute : attributes)
    if (auto tag = tag_of_value(attribute.value)) info.tags.emplace_back(attribute.name, std::move(*tag));
  for (const Address& address : node.addresses) info.addresses.push_back(to_text(address));
  if (node.authority != PeerId{}) info.authority = node.authority;
  info.key_prints = parse_list(node.key_prints);
  return info;
}

bool node_fits(const NodeEntry& node, const std::string& name) {
  constexpr std::size_t prefix_min = 8;
  return node.name == name || (name.size() >= prefix_min && to_text(node.id).starts_with(name));
}

// A replaced host often has the name of its predecessor, whose key may be in other hands.
Identities identities_in_use(Engine& engine, const std::string& name, bool for_access) {
  const PeerCore& core = engine.core();
  Identities found;
  for (const auto& [id, node] : core.nodes().all()) {
    if (!node_fits(node, name)) continue;
    const NodeInfo::State state = state_of(core, node);
    const bool has_folder = (node.flags & wire::flag_storage) != 0 || !node.runs.empty();
    const bool may_return = state == NodeInfo::State::down || (for_access && !core.access().denied(id));
    if (state == NodeInfo::State::up || (has_folder && may_return) ||
        core.access().valid_grant(engine.now(), id))
      found[id] = to_string(state);
  }
  return found;
}

Result<PeerId> node_named(Engine& engine, const std::string& name) {
  Identities fitting = identities_in_use(engine, name, false);
  std::optional<PeerId> gone;
  for (const auto& [id, node] : engine.core().nodes().all()) {
    if (!node_fits(node, name)) continue;
    if (node.gone())
      gone = id;
    else
      fitting[id] = to_string(state_of(engine.core(), node));
  }
  if (fitting.size() > 1) return ambiguous_name(name, fitting);
  if (!fitting.empty()) return fitting.begin()->first;
  if (gone) return *gone;
  return Error{Errc::no_such, "there is no node " + name + ": see 'boato nodes'"};
}

Async<> await_register(PeerCommon& peer, Time deadline) {
  const PeerCore& core = peer.engine->core();
  const auto is_complete = [&] { return is_register_complete(core); };
  if (!is_complete()) co_await peer.engine->calls().until(is_complete, deadline);
}

// Returns when each of the nodes is linked or known to be down.
Async<> probe_nodes(Engine& engine, std::vector<PeerId> nodes, Time deadline) {
  while (engine.now() < deadline) {
    std::erase_if(nodes, [&](const PeerId& id) { return !engine.core().probe_node(engine.now(), id); });
    if (nodes.empty()) break;
    const Time again = std::min(deadline, engine.now() + node_poll_every);
    co_await engine.calls().sleep_until(again);
  }
}

ApiCall<std::vector<NodeInfo>> list_nodes_call(PeerCommon& peer, Duration within) {
  const PeerCore& core = peer.engine->core();
  const Time deadline = deadline_after(peer, within);
  co_await await_register(peer, deadline);
  std::vector<PeerId> up;
  for (const auto& [id, node] : core.nodes().all())
    if (node.up()) up.push_back(id);
  if (up.size() <= probed_nodes_max) co_await probe_nodes(*peer.engine, up, deadline);
  std::vector<NodeInfo> nodes;
  for (const auto& [id, node] : core.nodes().all()) nodes.push_back(describe_node(core, node));
  std::ranges::sort(nodes, {}, [](const NodeInfo& node) { return std::tie(node.name, node.state, node.id); });
  co_return nodes;
}

ApiCall<NodeInfo> forget_node_call(PeerCommon& peer, std::string name) {
  Engine& engine = *peer.engine;
  if (const auto allowed = peer.rights.check(Right::administer, "#"); !allowed) co_return allowed.error();
  const Time deadline = deadline_after(peer, forget_probe_within);
  co_await await_register(peer, deadline);
  const auto id = node_named(engine, name);
  if (!id) co_return id.error();
  const std::vector<PeerId> one{*id};
  co_await probe_nodes(engine, one, deadline);
  const NodeEntry* node = engine.core().nodes().find(*id);
  NodeInfo info = node ? describe_node(engine.core(), *node) : NodeInfo{};
  if (!engine.core().forget_node(engine.now(), *id))
    co_return Error{Errc::conflict, name + " is up: run 'boato leave' on its host, or stop it first"};
  info.state = NodeInfo::State::left;
  const auto stored = co_await store_catalog(peer);
  if (!stored) co_return stored.error();
  co_return info;
}

ApiCall<QuorumCheck> check_node_call(PeerCommon& peer, std::string name, Duration within) {
  Engine& engine = *peer.engine;
  const Time deadline = deadline_after(peer, within);
  co_await await_register(peer, deadline);
  if (peer.is_leaf)
    co_return Error{Errc::not_allowed, "a leaf knows only its own topics: run this at another node"};
  // Topics that this peer has not heard of yet would look safe.
  const bool is_settled = co_await engine.calls().until([&] { return engine.core().settled(); }, deadline);
  if (!is_settled) co_return Error{Errc::timeout, "this peer has not learned the overlay's topics yet"};
  const auto id = node_named(engine, name);
  if (!id) co_return id.error();
  const Time since = engine.now();
  std::vector<StopRisk> risks = engine.core().check_stop(since, *id, since);
  while (engine.now() < deadline && std::ranges::any_of(risks, &StopRisk::may_end)) {
    const Time again = std::min(deadline, engine.now() + node_poll_every);
    co_await engine.calls().sleep_until(again);
    risks = engine.core().check_stop(engine.now(), *id, since);
  }
  std::vector<TopicAtRisk> topics;
  for (const StopRisk& risk : risks) {
    TopicAtRisk& topic = topics.emplace_back(TopicAtRisk{risk.topic, risk.ready, risk.needed, {}});
    for (const PeerId& replica : risk.missing)
      topic.missing.push_back(engine.core().nodes().name_of(replica));
  }
  std::ranges::sort(topics, {}, &TopicAtRisk::topic);
  co_return QuorumCheck{*id, std::move(topics)};
}

}  // namespace

Identities nodes_fitting(const Peer& peer, const std::string& name, bool for_access) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  return impl.common->inbox.call([&] { return identities_in_use(impl.host->engine(), name, for_access); })
      .value_or(Identities{});
}

Error ambiguous_name(const std::string& name, const Identities& identities) {
  constexpr std::size_t listed_max = 20;
  std::string list;
  std::size_t listed = 0;
  for (const auto& [id, state] : identities)
    if (listed++ < listed_max)
      list.append(list.empty() ? "" : ", ").append(to_text(id)).append(" (").append(state).append(")");
  if (listed > listed_max)
    list += " and " + std::to_string(listed - listed_max) + " more ('boato devices --name' lists devices)";
  return {Errc::bad_name, "several peers fit '" + printable(name) + "': " + list + "; give one of these ids"};
}

std::string_view to_string(NodeInfo::State state) {
  if (state == NodeInfo::State::up) return "up";
  return state == NodeInfo::State::down ? "down" : "left";
}

Result<std::vector<NodeInfo>> list_nodes(const Peer& peer, Duration within) {
  PeerCommon& common = *PeerAccess::impl(peer).common;
  return await_call(common, list_nodes_call(common, within));
}

Result<NodeInfo> forget_node(Peer& peer, std::string_view node) {
  PeerCommon& common = *PeerAccess::impl(peer).common;
  return await_call(common, forget_node_call(common, std::string{node}));
}

Result<QuorumCheck> check_quorums(const Peer& peer, std::string_view node, Duration within) {
  if (const auto known = await_catalog(peer); !known) return known.error();
  PeerCommon& common = *PeerAccess::impl(peer).common;
  return await_call(common, check_node_call(common, std::string{node}, within));
}

}  // namespace boato
