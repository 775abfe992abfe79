// SPDX-License-Identifier: Apache-2.0
#include "node/server/hub/peer_names.hpp"

#include <boato/device.hpp>
#include <boato/nodes.hpp>

#include "node/host/api/identities.hpp"
#include "node/host/api/lookup.hpp"
#include "node/host/api/reports.hpp"
#include "node/server/base/request_fields.hpp"
#include "node/util/printable.hpp"

#include <algorithm>

namespace boato {

void PeerNames::learn(const PeerId& id, const std::string& name, Clock::time_point now) {
  if (name.empty()) return;
  const std::lock_guard lock{mutex_};
  if (known_.size() >= names_max) known_.clear();
  known_[id] = {name, now};
}

void PeerNames::learn_links() {
  const auto now = Clock::now();
  learn(peer_.id(), peer_.name(), now);
  for (const Topology::Link& link : peer_.topology().links) learn(link.peer, link.name, now);
  for (const NamedPeer& leaf : device_state(peer_).leaves) learn(leaf.id, leaf.name, now);
  const std::lock_guard lock{mutex_};
  linked_ = now;
}

std::vector<Topology> PeerNames::survey(Duration within) {
  std::vector<Topology> views = peer_.survey(within);
  const auto now = Clock::now();
  for (const Topology& view : views) learn(view.id, view.name, now);
  const std::lock_guard lock{mutex_};
  surveyed_ = now;
  return views;
}

// A survey does not reach leaves, so their parents name them.
void PeerNames::learn_leaves(const std::vector<Topology>& views) {
  std::map<PeerId, report::Question> questions;
  for (const Topology& view : views) questions[view.id].leaves = true;
  const Reports reports = collect_reports(peer_, questions, std::chrono::seconds{1});
  for (const auto& [id, node] : reports.by_peer)
    for (const report::Leaf& leaf : node.leaves) learn(leaf.id, leaf.name, Clock::now());
}

std::string PeerNames::name_of(const PeerId& id) {
  std::unique_lock lock{mutex_};
  if (Clock::now() - linked_ > std::chrono::milliseconds{known_.contains(id) ? 1000 : 10}) {
    lock.unlock();
    learn_links();
    lock.lock();
  }
  const auto at = known_.find(id);
  if (at != known_.end()) return at->second.name;
  lock.unlock();
  return registered_name(peer_, id);
}

void PeerNames::add_name(Json& item, const char* id_key, const char* name_key) {
  if (PeerId id; from_text(text_in(item, id_key), id))
    if (std::string name = name_of(id); !name.empty()) item[name_key] = std::move(name);
}

std::vector<PeerId> PeerNames::fitting(const std::string& text, Clock::time_point since) {
  constexpr std::size_t prefix_min = 8;
  std::vector<PeerId> ids;
  const std::lock_guard lock{mutex_};
  for (const auto& [id, known] : known_)
    if (known.seen >= since &&
        (known.name == text || (text.size() >= prefix_min && to_text(id).starts_with(text))))
      ids.push_back(id);
  return ids;
}

// Each event with a target resolves a name, and a leaf would ask its parent each time. A recent answer will
// do.
Result<DeviceIdentities> PeerNames::devices_named(const std::string& text, bool for_access) {
  std::unique_lock lock{mutex_};
  if (Clock::now() - devices_asked_ > std::chrono::seconds{1}) {
    devices_.clear();
    devices_asked_ = Clock::now();
  }
  if (const auto known = devices_.find(text); known != devices_.end() && !for_access) return known->second;
  lock.unlock();
  auto found = devices_fitting(peer_, text, for_access);
  if (!found && found.error().code == Errc::unreachable) return DeviceIdentities{};
  lock.lock();
  if (found && !for_access) devices_[text] = *found;
  return found;
}

// A peer that answers goes before an earlier one of its name only if that has lost its key.
Result<PeerId> PeerNames::resolve(const std::string& text, bool for_access) {
  if (PeerId id; from_text(text, id)) return id;
  const auto surveyed = [this] {
    const std::lock_guard lock{mutex_};
    return surveyed_;
  };
  std::vector<PeerId> ids = fitting(text, surveyed());
  if (ids.size() != 1 || Clock::now() - surveyed() > std::chrono::seconds{2}) {
    learn_links();
    const std::vector<Topology> views = survey(std::chrono::seconds{1});
    if (fitting(text, surveyed()).empty()) learn_leaves(views);
    ids = fitting(text, surveyed());
  }
  Identities found = nodes_fitting(peer_, text, for_access);
  auto devices = devices_named(text, for_access);
  // A node that is still fetching the list can send to a running peer. A rule must not hit a namesake.
  if (!devices && (for_access || ids.empty())) return devices.error();
  if (!devices) devices = DeviceIdentities{};
  found.merge(devices->in_use);
  for (const PeerId& id : ids) found.try_emplace(id, "up");
  // An embedded peer is in no register, but its grant outlives it.
  if (const std::vector<PeerId> earlier = fitting(text, {}); for_access && earlier.size() > ids.size()) {
    Identities granted;
    const AccessState access = access_state(peer_);
    for (const AccessRule& rule : access.rules)
      if (rule.kind == AccessRule::Kind::grant && std::ranges::count(earlier, rule.peer) > 0)
        granted[rule.peer] = "down";
    for (const AccessRule& rule : access.rules)
      if (rule.kind == AccessRule::Kind::deny) granted.erase(rule.peer);
    found.merge(granted);
  }
  if (found.empty()) found = std::move(devices->former);
  if (found.empty()) {
    if (const auto nodes = list_nodes(peer_, Duration{0}))
      for (const NodeInfo& node : *nodes)
        if (node.state == NodeInfo::State::down) learn(node.id, node.name, {});
    for (const PeerId& id : fitting(text, {})) found[id] = "down";
  }
  if (found.size() == 1) return found.begin()->first;
  if (found.empty())
    return Error{Errc::no_such,
                 "no known peer has the name '" + printable(text) +
                     "', or an id that begins with it (at least 8 characters): give the whole id"};
  return ambiguous_name(text, found);
}

}  // namespace boato
