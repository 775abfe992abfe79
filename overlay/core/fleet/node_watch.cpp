// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/fleet/node_watch.hpp"

#include "overlay/base/address_kinds.hpp"
#include "overlay/base/text.hpp"
#include "overlay/core/base/address_evidence.hpp"
#include "overlay/effects/signing.hpp"
#include "overlay/wire/attributes.hpp"

#include <algorithm>
#include <chrono>

namespace boato {
namespace {

constexpr Duration node_probe_within = std::chrono::seconds{10};
constexpr std::size_t entered_name_bytes_max = 64, entered_attribute_bytes_max = 256;

// Among many nodes, a storage node reports at once only another storage node, and only while it is not
// congested.
bool trusts_one_probe(const PeerContext& peer, const PeerId& silent) {
  constexpr std::size_t many_nodes = 32;
  const NodeEntry* node = peer.nodes.find(silent);
  return peer.self.role != NodeRole::relay && !peer.links.is_behind_slow_relay() &&
         (peer.nodes.present() < many_nodes || (node && node->stores && !peer.links.is_congested()));
}

// These ends of a link say nothing against the peer.
bool is_orderly_close(CloseReason why) {
  return why == CloseReason::idle || why == CloseReason::duplicate || why == CloseReason::full ||
         why == CloseReason::splice;
}

}  // namespace

bool NodeWatch::may_report(Time now) const {
  return peer_.self.role != NodeRole::program && !peer_.leaving &&
         peer_.may_store(now, peer_.self.id, std::nullopt);
}

void NodeWatch::enter(Time now, const wire::NodeRecord& record, Incarnation incarnation) {
  const NodeEntry* known = peer_.nodes.find(record.node);
  peer_.nodes.merge(now, sign_body(peer_.self, wire::StatementType::node_record, incarnation,
                                   known ? known->version + 1 : 1, record));
}

void NodeWatch::enter_known_replicas(Time now) {
  peer_.directory.each([&](const TopicRecord& record) {
    if (record.contract.durability != Durability::disk) return;
    for (const PeerId& replica : record.replicas.voters())
      if (replica != peer_.self.id && !peer_.nodes.find(replica))
        enter(now,
              {.node = replica,
               .name = {},
               .release = {},
               .flags = wire::flag_storage,
               .stores = true,
               .seniority = 1,
               .addresses = record.addresses_of(replica)},
              Incarnation{});
  });
}

void NodeWatch::on_link_up(Time now, const LinkUp& up) {
  probes_.erase(up.peer);
  reported_.erase(up.peer);
  silent_since_.erase(up.peer);
  has_new_link_ = true;
  // Every host has the same loopback addresses.
  peer_.has_shared_address |= up.other_host && without_loopback(peer_.self.addresses).empty();
  peer_.has_shared_address |= !up.addresses.empty() && up.addresses == peer_.self.addresses;
  constexpr std::uint32_t kind = wire::flag_register | wire::flag_guest | wire::flag_storage;
  const NodeEntry* known = peer_.nodes.find(up.peer);
  const bool is_listed =
      known && (!known->by_neighbour || (known->incarnation >= up.incarnation && known->up()));
  if ((up.flags & kind) != wire::flag_storage || is_listed || !may_report(now)) return;
  const bool has_name = up.name.size() <= entered_name_bytes_max && is_utf8(up.name);
  const bool has_tags =
      up.attributes.size() <= entered_attribute_bytes_max && wire::attributes_valid(up.attributes);
  enter(now,
        {.node = up.peer,
         .name = has_name ? std::string_view{up.name} : std::string_view{},
         .release = (up.flags & wire::flag_lifecycle) != 0 ? "0.2.0" : "0.1.0",
         .flags = up.flags,
         .stores = true,
         .seniority = 1,
         .since_us = up.incarnation.raw(),
         .addresses = up.addresses,
         .attributes = has_tags ? Bytes{up.attributes} : Bytes{}},
        up.incarnation);
}

void NodeWatch::on_link_down(Time now, const PeerId& peer, CloseReason why) {
  const NodeEntry* node = peer_.nodes.find(peer);
  if (why == CloseReason::dead || why == CloseReason::timeout) link_broke_at_ = now;
  if (node && !is_orderly_close(why) && may_report(now)) probe(now, *node);
}

bool NodeWatch::probe(Time now, const NodeEntry& node) {
  if (!node.up() || node.id == peer_.self.id || peer_.links.find(node.id)) return false;
  if (probes_.try_emplace(node.id, now + node_probe_within).second) peer_.dial_node(node);
  return true;
}

void NodeWatch::on_dial_failed(Time now, const DialWish& dial) {
  const bool was_probe = probes_.erase(dial.peer) > 0;
  if (was_probe && !dial.vacant) peer_.reach.note_silent_node();
  if (dial.vacant || trusts_one_probe(peer_, dial.peer))
    report_down(now, dial.peer);
  else if (was_probe)
    on_silence(now, dial.peer);
}

void NodeWatch::on_silence(Time now, const PeerId& id) {
  if (trusts_one_probe(peer_, id)) return report_down(now, id);
  Time& since = silent_since_.try_emplace(id, now).first->second;
  if (now - since < node_probe_within) return;
  if (link_broke_at_ <= since && !peer_.links.is_congested()) report_down(now, id);
  since = now;
}

// A node that has kept no link was cut off itself.
void NodeWatch::repeat_probes(Time now) {
  std::erase_if(silent_since_, [&](const auto& entry) {
    const NodeEntry* node = peer_.nodes.find(entry.first);
    if (!node || std::ranges::none_of(peer_.links.all(),
                                      [&](const LinkInfo& link) { return link.since <= entry.second; }))
      return true;
    return now - entry.second >= node_probe_within && !probe(now, *node);
  });
}

void NodeWatch::report_down(Time now, const PeerId& id) {
  const NodeEntry* node = peer_.nodes.find(id);
  if (!node || !node->up() || id == peer_.self.id || peer_.links.find(id) || peer_.leaving ||
      !peer_.may_store(now, peer_.self.id, std::nullopt))
    return;
  if (reported_.try_emplace(id, now).second) peer_.nodes.remark(now, *node, wire::NodeVerdict::down);
}

void NodeWatch::sweep(Time now) {
  std::erase_if(reported_,
                [&](const auto& entry) { return now - entry.second > peer_.config.fleet.probe_every; });
  std::erase_if(probes_, [&](const auto& entry) {
    if (now < entry.second) return false;
    on_silence(now, entry.first);
    return true;
  });
  if (!may_report(now)) return;
  repeat_probes(now);
  watch_successor(now);
  const bool has_changed =
      std::exchange(reviewed_revision_, peer_.nodes.revision()) != peer_.nodes.revision();
  if (std::exchange(has_new_link_, false) || has_changed) review_entries(now);
}

void NodeWatch::watch_successor(Time now) {
  if (now < probe_at_ && !peer_.nodes.is_absent(successor_)) return;
  probe_at_ = now + peer_.config.fleet.probe_every;
  successor_ = {};
  const auto& nodes = peer_.nodes.all();
  auto at = nodes.upper_bound(peer_.self.id);
  for (std::size_t left = nodes.size(); left > 0; --left, ++at) {
    if (at == nodes.end()) at = nodes.begin();
    const NodeEntry& node = at->second;
    if (node.id == peer_.self.id || !node.up()) continue;
    // A node without addresses is found out by its neighbours, unless it is known only as a replica.
    if (node.addresses.empty() && !(node.by_neighbour && node.incarnation == Incarnation{})) continue;
    successor_ = node.id;
    probe(now, node);
    return;
  }
}

void NodeWatch::review_entries(Time now) {
  std::vector<PeerId> replaced, returned;
  for (const auto& [id, node] : peer_.nodes.all()) {
    if (!node.down()) continue;
    const LinkInfo* link = peer_.links.find(id);
    if (successor_at(peer_, id, node.addresses) && peer_.may_forget(now, peer_.self.id, node))
      replaced.push_back(id);
    if (link && node.by_neighbour && (link->flags & wire::flag_register) == 0) returned.push_back(id);
  }
  for (const PeerId& id : replaced)
    if (const NodeEntry* node = peer_.nodes.find(id)) peer_.nodes.forget_as_ended(now, *node);
  // A node of an older release cannot refute a report itself.
  for (const PeerId& id : returned) {
    const NodeEntry* node = peer_.nodes.find(id);
    wire::StatementView statement;
    wire::NodeRecord record;
    if (node && wire::parse_statement(node->statement, statement) &&
        wire::decode_record(statement.body, record))
      enter(now, record, node->incarnation);
  }
}

}  // namespace boato
