// SPDX-License-Identifier: Apache-2.0
// Joins the register, the views and the reports into a map.
#include "node/host/topology/mapping.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace boato {
namespace {

MapPeer::Kind kind_of(const NodeInfo* node, const report::Node* reported) {
  if (node) return node->stores ? MapPeer::Kind::storage : MapPeer::Kind::device;
  return reported && !reported->guest && !reported->is_leaf ? MapPeer::Kind::program : MapPeer::Kind::guest;
}

// A view lists the roles and addresses of at most 128 links. A report has the load of all.
void add_link_loads(const report::Links& reported, MapPeer& peer) {
  std::map<PeerId, std::size_t> places;
  for (const MapLink& link : peer.links) places.emplace(link.peer, places.size());
  for (const report::LinkLoad& load : reported.all) {
    const auto [place, is_new] = places.try_emplace(load.peer, peer.links.size());
    MapLink& link = is_new ? peer.links.emplace_back() : peer.links[place->second];
    link.peer = load.peer;
    link.rtt = Duration{static_cast<Duration::rep>(std::min<std::uint64_t>(load.rtt_us, INT32_MAX))};
    link.relayed = !load.relays.empty();
    link.relays = load.relays;
    link.sent_bytes_per_s = static_cast<double>(load.sent_per_s);
    link.received_bytes_per_s = static_cast<double>(load.received_per_s);
    link.backlog_bytes = load.backlog;
    for (const report::TopicBytes& topic : load.topics)
      link.topics.push_back({topic.topic, static_cast<double>(topic.per_s)});
  }
}

MapPeer map_peer(const Topology& view, const NodeInfo* node, const report::Node* reported) {
  MapPeer peer{view.id, view.name, node ? node->site : "", kind_of(node, reported), node && node->on_disk};
  peer.addresses = view.addresses.empty() && node ? node->addresses : view.addresses;
  peer.topics = view.topics;
  peer.passive = view.passive;
  for (const Topology::Link& link : view.links) peer.links.push_back({link});
  if (!reported) return peer;
  for (const report::Leaf& leaf : reported->leaves) peer.leaves.push_back({leaf.id, leaf.name});
  if (!reported->links) return peer;
  peer.site = reported->links->site;
  peer.relays = reported->links->relays;
  add_link_loads(*reported->links, peer);
  return peer;
}

// A leaf gets its events from its parent, so it is late if the parent is.
std::vector<PeerId> delayed_by(const report::LinkLoad& load, const MapPeer& sender, const OverlayMap& map) {
  std::set<PeerId> delayed{load.delayed.begin(), load.delayed.end()};
  const std::set<PeerId> leaves{load.leaves.begin(), load.leaves.end()};
  const MapPeer* receiver = map.find(load.peer);
  for (const MapPeer& parent : map.peers)
    if (receiver && (&parent == receiver || (receiver->site != sender.site && parent.site == receiver->site)))
      for (const NamedPeer& leaf : parent.leaves)
        if (leaves.contains(leaf.id)) delayed.insert(leaf.id);
  return {delayed.begin(), delayed.end()};
}

void add_loads_of(const PeerId& id, const report::Node& node, std::map<std::string, MapTopic>& topics) {
  const auto unscaled = [](std::uint64_t rate) { return static_cast<double>(rate) / report::rate_scale; };
  for (const report::TopicLoad& load : node.topic_loads) {
    const auto topic = topics.find(load.name);
    if (topic == topics.end()) continue;
    if (load.events > 0)
      topic->second.publishers.push_back(
          {id, unscaled(load.events), unscaled(load.batches), static_cast<double>(load.bytes_per_s)});
    if (load.subscribes) topic->second.subscribers.push_back({id, load.filter, unscaled(load.arrived)});
  }
}

}  // namespace

std::string_view to_string(MapPeer::Kind kind) {
  constexpr std::array<std::string_view, 4> names{"storage", "device", "program", "guest"};
  return names.at(static_cast<std::size_t>(kind));
}

const MapPeer* OverlayMap::find(const PeerId& id) const {
  const auto peer = std::ranges::lower_bound(peers, id, {}, &MapPeer::id);
  return peer != peers.end() && peer->id == id ? &*peer : nullptr;
}

OverlayMap assemble_map(const RollCall& roll, const Reports& reports) {
  std::map<PeerId, const NodeInfo*> nodes;
  for (const NodeInfo& node : roll.nodes)
    if (node.state != NodeInfo::State::left) nodes[node.id] = &node;
  OverlayMap map;
  for (const Topology& view : roll.views) {
    const auto node = nodes.extract(view.id);
    const auto reported = reports.by_peer.find(view.id);
    map.peers.push_back(map_peer(view, node ? node.mapped() : nullptr,
                                 reported == reports.by_peer.end() ? nullptr : &reported->second));
  }
  std::ranges::sort(map.peers, {}, &MapPeer::id);
  for (const auto& [id, node] : nodes)
    map.silent.push_back({id, node->name, node->site, node->state == NodeInfo::State::down});
  std::ranges::sort(map.silent, {}, &SilentNode::name);
  for (MapPeer& peer : map.peers)
    if (const auto reported = reports.by_peer.find(peer.id);
        reported != reports.by_peer.end() && reported->second.links)
      for (const report::LinkLoad& load : reported->second.links->all) {
        // The sender's own report is better evidence.
        const auto sender = reports.by_peer.find(load.peer);
        const bool is_inbound =
            load.receives_slowly && (sender == reports.by_peer.end() || !sender->second.links);
        if (!load.is_saturated && !is_inbound) continue;
        MapLink& link = *std::ranges::find(peer.links, load.peer, &MapLink::peer);
        link.saturated = true;
        link.inbound = is_inbound;
        link.delayed = delayed_by(load, peer, map);
      }
  return map;
}

void add_topic_loads(std::vector<TopicInfo> topics, const Reports& reports, OverlayMap& map) {
  std::map<std::string, MapTopic> by_name;
  // The load of a name in a domain counts for the domain.
  for (TopicInfo& info : topics)
    if (info.contract.domain.empty() || info.contract.domain == info.name)
      by_name[info.name] = {info.name, std::move(info.contract), std::move(info.replicas)};
  for (const auto& [id, node] : reports.by_peer) {
    add_loads_of(id, node, by_name);
    for (const report::LeafReport& leaf : node.of_leaves)
      if (report::Node decoded; !reports.by_peer.contains(leaf.id) && report::decode(leaf.report, decoded))
        add_loads_of(leaf.id, decoded, by_name);
  }
  for (auto& [name, topic] : by_name) map.topics.push_back(std::move(topic));
}

}  // namespace boato
