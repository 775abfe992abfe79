// SPDX-License-Identifier: Apache-2.0
#include "node/format/topology_json.hpp"

#include "node/format/contract_json.hpp"
#include "node/format/item_json.hpp"
#include "node/util/verdict_words.hpp"

#include <array>
#include <cmath>
#include <map>

namespace boato {
namespace {

std::string_view fate_name(Topology::Fate fate) {
  constexpr std::array<std::string_view, 6> names{"none", "away", "waits", "delivered", "others", "passed"};
  return names.at(static_cast<std::size_t>(fate));
}

std::string_view way_name(Topology::Way way) {
  constexpr std::array<std::string_view, 6> names{"none", "member", "missing", "own", "tree", "repair"};
  return names.at(static_cast<std::size_t>(way));
}

std::uint64_t whole_rate(double rate) { return static_cast<std::uint64_t>(std::llround(rate)); }

Json link_json(const Topology::Link& link) {
  return Json{{"peer", to_text(link.peer)}, {"active", link.active},   {"mesh", link.mesh},
              {"finger", link.finger},      {"relayed", link.relayed}, {"rtt_us", link.rtt.count()},
              {"addresses", link.addresses}};
}

void add_path(const Topology& view, Json& json) {
  if (view.keeps.configuration > 0) json["keeps"] = view.keeps.events > 0;
  if (view.from) json["from"] = to_text(*view.from);
  if (view.hops > 0) json["hops"] = view.hops;
}

// A link to a leaf is listed with the leaf, so that `links` leads only to peers that a survey asks.
Json map_peer_json(const MapPeer& peer) {
  std::map<PeerId, Json> leaves;
  for (const NamedPeer& leaf : peer.leaves) leaves[leaf.id] = to_json(leaf);
  Json links = Json::array(), leaf_list = Json::array();
  double sent = 0, received = 0;
  for (const MapLink& link : peer.links) {
    const auto leaf = leaves.find(link.peer);
    if (leaf == leaves.end()) links.push_back(link_json(link));
    Json& json = leaf == leaves.end() ? links.back() : leaf->second;
    json["rtt_us"] = link.rtt.count();
    json.update(load_json(link));
    if (link.relayed) continue;  // Its bytes count on the link that carries them.
    sent += link.sent_bytes_per_s;
    received += link.received_bytes_per_s;
  }
  for (const NamedPeer& leaf : peer.leaves) leaf_list.push_back(std::move(leaves.at(leaf.id)));
  return Json{{"id", to_text(peer.id)},
              {"name", peer.name},
              {"addresses", peer.addresses},
              {"topics", peer.topics},
              {"passive", peer.passive},
              {"site", peer.site},
              {"kind", to_string(peer.kind)},
              {"disk", peer.on_disk},
              {"relay", peer.relays},
              {"sent_bytes_per_s", whole_rate(sent)},
              {"received_bytes_per_s", whole_rate(received)},
              {"links", std::move(links)},
              {"leaves", std::move(leaf_list)}};
}

Json map_topic_json(const MapTopic& topic) {
  Json publishers = Json::array(), subscribers = Json::array();
  for (const MapTopic::Publisher& each : topic.publishers)
    publishers.push_back(Json{{"id", to_text(each.id)},
                              {"events_per_s", each.events_per_s},
                              {"batches_per_s", each.batches_per_s},
                              {"bytes_per_s", whole_rate(each.bytes_per_s)}});
  for (const MapTopic::Subscriber& each : topic.subscribers)
    subscribers.push_back(
        Json{{"id", to_text(each.id)}, {"filter", each.filter}, {"events_per_s", each.events_per_s}});
  return Json{{"name", topic.name},
              {"contract", to_json(topic.contract)},
              {"replicas", ids_json(topic.replicas)},
              {"publishers", std::move(publishers)},
              {"subscribers", std::move(subscribers)}};
}

Json verdict_json(const SubscriberVerdict& verdict) {
  return Json{{"subscription", verdict.subscription},
              {"count", verdict.count},
              {"verdict", to_string(verdict.kind)},
              {"detail", verdict.detail}};
}

Json trace_item(const PeerId& id, const std::string& name, bool answered) {
  return Json{{"t", "trace"},
              {"id", to_text(id)},
              {"name", name},
              {"fate", "none"},
              {"way", "none"},
              {"answered", answered},
              {"subscriptions", Json::array()}};
}

}  // namespace

Json ids_json(const std::vector<PeerId>& ids) {
  Json list = Json::array();
  for (const PeerId& id : ids) list.push_back(to_text(id));
  return list;
}

Json to_json(const NamedPeer& peer) { return Json{{"id", to_text(peer.id)}, {"name", peer.name}}; }

Json to_json(const std::vector<NamedPeer>& peers) {
  Json list = Json::array();
  for (const NamedPeer& peer : peers) list.push_back(to_json(peer));
  return list;
}

Json to_json(const Topology& view) {
  Json links = Json::array();
  for (const Topology::Link& link : view.links) links.push_back(link_json(link));
  Json json{{"id", to_text(view.id)}, {"name", view.name},       {"addresses", view.addresses},
            {"topics", view.topics},  {"passive", view.passive}, {"links", std::move(links)}};
  if (view.way != Topology::Way::none) json["way"] = way_name(view.way);
  if (view.fate != Topology::Fate::none) json["fate"] = fate_name(view.fate);
  add_path(view, json);
  return json;
}

Json load_json(const MapLink& link) {
  Json topics = Json::array();
  for (const MapLink::TopicBytes& each : link.topics)
    topics.push_back(Json{{"topic", each.topic}, {"bytes_per_s", whole_rate(each.bytes_per_s)}});
  Json json{{"sent_bytes_per_s", whole_rate(link.sent_bytes_per_s)},
            {"received_bytes_per_s", whole_rate(link.received_bytes_per_s)},
            {"backlog_bytes", link.backlog_bytes},
            {"saturated", link.saturated},
            {"relays", ids_json(link.relays)},
            {"topics", std::move(topics)}};
  if (link.inbound) json["inbound"] = true;
  if (link.saturated) json["delayed"] = ids_json(link.delayed);
  return json;
}

Json weak_points_json(const OverlayMap& map) {
  Json nodes = Json::array(), links = Json::array();
  for (const CutNode& cut : map.cut_nodes) {
    nodes.push_back(to_json(cut.node));
    nodes.back()["cut_off"] = to_json(cut.cut_off);
  }
  for (const SingleLink& link : map.single_links) {
    Json near = to_json(link.near), far = to_json(link.far);
    near["site"] = link.near_site;
    far["site"] = link.far_site;
    links.push_back(Json{{"ends", Json::array({near, far})}, {"cut_off", to_json(link.cut_off)}});
  }
  return Json{{"cut_nodes", std::move(nodes)}, {"single_links", std::move(links)}};
}

Json to_json(const OverlayMap& map) {
  Json peers = Json::array(), silent = Json::array(), topics = Json::array();
  for (const MapPeer& peer : map.peers) peers.push_back(map_peer_json(peer));
  for (const SilentNode& node : map.silent)
    silent.push_back(Json{{"id", to_text(node.id)},
                          {"name", node.name},
                          {"site", node.site},
                          {"state", node.is_down ? "down" : "silent"}});
  for (const MapTopic& topic : map.topics) topics.push_back(map_topic_json(topic));
  Json json{{"t", "topology"}};
  json["peers"] = std::move(peers);
  json["silent"] = std::move(silent);
  json["topics"] = std::move(topics);
  json.update(weak_points_json(map));
  return json;
}

Json to_json(const EventTree& tree) {
  Json peers = Json::array(), subscribers = Json::array();
  VerdictTally tally;
  for (const Topology& view : tree.peers) peers.push_back(to_json(view));
  for (const SubscriberVerdict& verdict : tree.subscribers) {
    Json json = to_json(verdict.peer);
    json.update(verdict_json(verdict));
    json.update(Json{{"leaf", verdict.is_leaf},
                     {"answered", verdict.answered},
                     {"words", verdict_words(to_string(verdict.kind), verdict.detail)}});
    subscribers.push_back(std::move(json));
    tally.add(to_string(verdict.kind), verdict.count);
  }
  for (const NamedPeer& peer : tree.silent) tally.add_silent(peer.name);
  return Json{{"t", "topology"},
              {"topic", tree.topic},
              {"event",
               {{"publisher", to_text(tree.event.publisher)},
                {"incarnation", tree.event.incarnation},
                {"seq", tree.event.seq}}},
              {"peers", std::move(peers)},
              {"subscribers", std::move(subscribers)},
              {"silent", to_json(tree.silent)},
              {"summary", tally.text()}};
}

std::vector<Json> trace_items(const EventTree& tree) {
  std::vector<Json> items;
  std::map<PeerId, std::size_t> places;
  for (const Topology& view : tree.peers) {
    places[view.id] = items.size();
    Json& item = items.emplace_back(trace_item(view.id, view.name, true));
    item["fate"] = fate_name(view.fate);
    item["way"] = way_name(view.way);
    if (view.waits) item["waits"] = waiting_json(*view.waits);
    add_path(view, item);
  }
  for (const SubscriberVerdict& verdict : tree.subscribers) {
    const auto [place, is_new] = places.try_emplace(verdict.peer.id, items.size());
    if (is_new) items.push_back(trace_item(verdict.peer.id, verdict.peer.name, verdict.answered));
    Json& item = items[place->second];
    item["leaf"] = verdict.is_leaf;
    item["subscriptions"].push_back(verdict_json(verdict));
    const std::string_view kind = to_string(verdict.kind);
    if (verdict_rank(kind) >= verdict_rank(item.value("verdict", "consumed")))
      item.update(Json{{"verdict", kind}, {"detail", verdict.detail}});
  }
  for (const NamedPeer& peer : tree.silent)
    if (!places.contains(peer.id)) items.push_back(trace_item(peer.id, peer.name, false));
  return items;
}

Json to_json(const Timeline& timeline) {
  Json entries = Json::array();
  for (const TimelineEntry& entry : timeline.entries)
    entries.push_back(Json{{"time_us", entry.at.time_since_epoch().count()},
                           {"kind", entry.kind},
                           {"subjects", entry.subjects},
                           {"detail", entry.detail},
                           {"peers", ids_json(entry.peers)},
                           {"observers", entry.observers}});
  return Json{{"t", "timeline"},
              {"entries", std::move(entries)},
              {"silent", to_json(timeline.silent)},
              {"truncated", to_json(timeline.truncated)}};
}

}  // namespace boato
