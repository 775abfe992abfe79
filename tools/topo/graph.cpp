// SPDX-License-Identifier: Apache-2.0
#include "tools/topo/graph.hpp"

#include "node/util/json_fields.hpp"
#include "node/util/json_reader.hpp"
#include "tools/topo/findings_reader.hpp"

#include <algorithm>
#include <array>
#include <queue>

namespace boato {
namespace {

constexpr std::size_t topology_values_max = 3'000'000;

constexpr std::array<std::string_view, 6> way_names{"none", "member", "missing", "own", "tree", "repair"};

Way way_of(const std::string& name) {
  const auto at = std::find(way_names.begin(), way_names.end(), name);
  return at == way_names.end() ? Way::none : static_cast<Way>(at - way_names.begin());
}

std::vector<std::string> addresses_in(const JsonFields& fields) {
  return fields.list("addresses", Json::value_t::string).get<std::vector<std::string>>();
}

void read_peer(const Json& entry, Graph& graph, std::string& problem) {
  const JsonFields fields{entry, problem};
  fields.require("id");
  const std::string id = fields.text("id");
  GraphPeer& peer = graph.peers[id];
  peer.answered = true;
  peer.name = fields.text("name");
  peer.addresses = addresses_in(fields);
  peer.topics = fields.number("topics");
  peer.passive = fields.number("passive");
  peer.way = way_of(fields.text("way"));
  peer.from = fields.text("from");
  peer.hops = fields.number("hops");
  for (const Json& told : fields.list("links", Json::value_t::object)) {
    const JsonFields link{told, problem};
    link.require("peer");
    const std::string other = link.text("peer");
    GraphPeer& end = graph.peers[other];
    if (end.addresses.empty()) end.addresses = addresses_in(link);
    graph.tell(id, other,
               {.active = link.flag("active"),
                .mesh = link.flag("mesh"),
                .finger = link.flag("finger"),
                .relayed = link.flag("relayed"),
                .rtt_us = link.number<std::int64_t>("rtt_us")});
  }
}

Result<Graph> read_graph(JsonReader& in) {
  const auto document = in.next("a topology", topology_values_max);
  if (!document) return document.error();
  if (!*document) return Error{Errc::bad_config, in.name() + " is empty"};
  std::string problem;
  const JsonFields fields{**document, problem};
  fields.require("peers");
  Graph graph;
  if (fields.has("event")) {
    const JsonFields event{fields.object("event"), problem};
    graph.event = {fields.text("topic"), event.text("publisher"), event.number("incarnation"),
                   event.number("seq")};
  }
  for (const Json& entry : fields.list("peers", Json::value_t::object)) read_peer(entry, graph, problem);
  graph.findings = read_findings(**document, problem);
  if (!problem.empty()) return Error{Errc::bad_config, in.name() + " is not a topology: " + problem};
  if (const auto more = in.next("a topology"); !more || *more) return in.error("text follows the topology");
  return graph;
}

using Neighbours = std::map<std::string, std::vector<std::string>>;

Neighbours active_neighbours(const Graph& graph) {
  Neighbours neighbours;
  for (const auto& [id, peer] : graph.peers) neighbours[id];
  for (const auto& [ends, link] : graph.links) {
    if (!link.active) continue;
    neighbours[ends.first].push_back(ends.second);
    neighbours[ends.second].push_back(ends.first);
  }
  return neighbours;
}

// Steps from one peer to each that it reaches.
std::map<std::string, std::size_t> distances(const Neighbours& neighbours, const std::string& from) {
  std::map<std::string, std::size_t> steps{{from, 0}};
  std::queue<std::string> todo;
  todo.push(from);
  while (!todo.empty()) {
    const std::string at = todo.front();
    todo.pop();
    for (const std::string& next : neighbours.at(at)) {
      if (steps.try_emplace(next, steps.at(at) + 1).second) todo.push(next);
    }
  }
  return steps;
}

// How many pairs of a peer's neighbours are neighbours themselves, averaged over peers with two or more.
double clustering(const Graph& graph, const Neighbours& neighbours) {
  double sum = 0;
  std::size_t counted = 0;
  for (const auto& [id, around] : neighbours) {
    if (around.size() < 2) continue;
    std::size_t closed = 0;
    for (std::size_t i = 0; i < around.size(); ++i) {
      for (std::size_t j = i + 1; j < around.size(); ++j) {
        const auto link = graph.links.find(std::minmax(around[i], around[j]));
        if (link != graph.links.end() && link->second.active) ++closed;
      }
    }
    const auto pairs = static_cast<double>(around.size() * (around.size() - 1)) / 2;
    sum += static_cast<double>(closed) / pairs;
    ++counted;
  }
  return counted == 0 ? 0 : sum / static_cast<double>(counted);
}

}  // namespace

std::string_view to_string(Way way) { return way_names[static_cast<std::size_t>(way)]; }

Result<Graph> Graph::parse(std::string_view json) {
  JsonReader in{"the text", json};
  return read_graph(in);
}

Result<Graph> Graph::load(const std::string& path) {
  auto in = JsonReader::open(path);
  return in ? read_graph(*in) : in.error();
}

void Graph::tell(const std::string& from, const std::string& other, const GraphLink& told) {
  GraphLink& link = links[std::minmax(from, other)];
  ++link.told_by;
  link.active |= told.active;
  link.mesh |= told.mesh;
  link.finger |= told.finger;
  link.relayed |= told.relayed;
  link.rtt_us = std::max(link.rtt_us, told.rtt_us);
}

std::map<std::string, std::string> names_in(const Graph& graph) {
  std::map<std::string, std::string> names;
  for (const auto& [id, peer] : graph.peers)
    if (!peer.name.empty()) names[id] = peer.name;
  for (const auto* list : {&graph.findings.leaves, &graph.findings.silent})
    for (const NamedId& peer : *list) names.try_emplace(peer.id, peer.name);
  for (const StatedVerdict& each : graph.findings.verdicts) names.try_emplace(each.peer.id, each.peer.name);
  return names;
}

GraphStats measure(const Graph& graph) {
  GraphStats stats;
  stats.peers = graph.peers.size();
  stats.links = graph.links.size();
  for (const auto& [id, peer] : graph.peers) stats.answered += peer.answered ? 1 : 0;
  std::vector<std::int64_t> rtts;
  for (const auto& [ends, link] : graph.links) {
    stats.active += link.active ? 1 : 0;
    stats.relayed += link.relayed ? 1 : 0;
    const bool both_answered = graph.peers.at(ends.first).answered && graph.peers.at(ends.second).answered;
    stats.one_sided += both_answered && link.told_by < 2 ? 1 : 0;
    if (link.rtt_us > 0) rtts.push_back(link.rtt_us);
  }
  std::sort(rtts.begin(), rtts.end());
  if (!rtts.empty()) stats.rtt_p50_us = rtts[rtts.size() / 2], stats.rtt_max_us = rtts.back();

  const Neighbours neighbours = active_neighbours(graph);
  std::size_t degrees = 0;
  stats.degree_min = neighbours.empty() ? 0 : neighbours.begin()->second.size();
  for (const auto& [id, around] : neighbours) {
    stats.degree_min = std::min(stats.degree_min, around.size());
    stats.degree_max = std::max(stats.degree_max, around.size());
    degrees += around.size();
  }
  if (stats.peers > 0) stats.degree_mean = static_cast<double>(degrees) / static_cast<double>(stats.peers);
  stats.clustering = clustering(graph, neighbours);

  // Every pair: a survey has at most some thousands of peers.
  std::set<std::string> seen;
  std::uint64_t pairs = 0, steps_sum = 0;
  for (const auto& [id, around] : neighbours) {
    const auto steps = distances(neighbours, id);
    if (seen.insert(id).second) {
      ++stats.components;
      for (const auto& [other, distance] : steps) seen.insert(other);
    }
    if (steps.size() < stats.largest) continue;
    if (steps.size() > stats.largest) stats.diameter = 0;
    stats.largest = steps.size();
    for (const auto& [other, distance] : steps) stats.diameter = std::max(stats.diameter, distance);
  }
  for (const auto& [id, around] : neighbours) {
    for (const auto& [other, distance] : distances(neighbours, id)) {
      pairs += distance > 0 ? 1 : 0;
      steps_sum += distance;
    }
  }
  if (pairs > 0) stats.path_mean = static_cast<double>(steps_sum) / static_cast<double>(pairs);
  return stats;
}

Difference compare(const Graph& before, const Graph& after) {
  Difference difference;
  for (const auto& [id, peer] : before.peers) {
    if (after.peers.count(id) == 0) difference.peers_gone.push_back(id);
  }
  for (const auto& [id, peer] : after.peers) {
    if (before.peers.count(id) == 0) difference.peers_come.push_back(id);
  }
  const auto add_links = [&](const Graph& with, const Graph& without, auto& changed) {
    for (const auto& [ends, link] : with.links) {
      if (without.links.contains(ends)) continue;
      changed.push_back(ends);
      if (!without.peers.contains(ends.first) || !without.peers.contains(ends.second) ||
          !(link.active || link.mesh || link.finger))
        difference.minor_links.insert(ends);
    }
  };
  add_links(before, after, difference.links_gone);
  add_links(after, before, difference.links_come);
  difference.names = names_in(after);
  difference.names.merge(names_in(before));
  return difference;
}

}  // namespace boato
