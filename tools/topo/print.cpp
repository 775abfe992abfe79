// SPDX-License-Identifier: Apache-2.0
#include "tools/topo/print.hpp"

#include "node/util/json.hpp"
#include "node/util/printable.hpp"
#include "node/util/table.hpp"
#include "tools/topo/findings_text.hpp"

#include <cstdio>
#include <map>
#include <optional>

namespace boato {
namespace {

std::string line_of(const Json& json) { return to_line(json) + '\n'; }

std::string short_id(const std::string& id) { return printable(id.substr(0, 12)); }

// The inside of a quoted string of Graphviz, which also expands HTML entities.
std::string dot_escaped(const std::string& text) {
  std::string out;
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
    if (c == '&') out += "amp;";
  }
  return out;
}

std::string roles(const GraphLink& link) {
  std::string text;
  if (link.active) text += "active ";
  if (link.mesh) text += "mesh ";
  if (link.finger) text += "finger ";
  if (!text.empty()) text.pop_back();
  return text;
}

std::string number(double value) {
  char text[32];
  std::snprintf(text, sizeof text, "%.3g", value);
  return text;
}

// Links of one peer by role.
struct Roles {
  std::size_t view = 0, mesh = 0, fingers = 0;
};

std::map<std::string, Roles> roles_of(const Graph& graph) {
  std::map<std::string, Roles> out;
  for (const auto& [ends, link] : graph.links)
    for (const std::string& end : {ends.first, ends.second}) {
      Roles& roles = out[end];
      roles.view += link.active;
      roles.mesh += link.mesh;
      roles.fingers += link.finger;
    }
  return out;
}

}  // namespace

std::string name_of(const std::string& id, const GraphPeer& peer) {
  return printable(peer.name.empty() ? id.substr(0, 8) : peer.name);
}

std::string summary(const Graph& graph, const Tree& tree) {
  const std::size_t have = tree.own + tree.tree + tree.repair;
  return "topic " + printable(graph.event->topic) + ", event " + std::to_string(graph.event->seq) + " of " +
         short_id(graph.event->publisher) + ": " + std::to_string(have) + " of " +
         std::to_string(have + tree.without.size() + tree.unanswered.size()) + " peers have it (" +
         std::to_string(tree.own) + " own, " + std::to_string(tree.tree) + " tree, " +
         std::to_string(tree.repair) + " repair)" +
         (tree.unanswered.empty() ? "" : ", " + std::to_string(tree.unanswered.size()) + " did not answer") +
         ", depth " + std::to_string(tree.depth) + ", mean " + number(tree.depth_mean);
}

std::string tree_text(const Graph& graph, bool json) {
  const Tree tree = grow(graph);
  const auto roles = roles_of(graph);
  const GraphNames names{names_in(graph)};
  std::string text;
  if (json) {
    text = line_of(Json{{"t", "tree"},
                        {"topic", graph.event->topic},
                        {"publisher", graph.event->publisher},
                        {"incarnation", graph.event->incarnation},
                        {"seq", graph.event->seq},
                        {"own", tree.own},
                        {"tree", tree.tree},
                        {"repair", tree.repair},
                        {"missing", tree.without.size()},
                        {"unanswered", tree.unanswered.size()},
                        {"silent", findings_json(graph.findings)["silent"]},
                        {"depth", tree.depth},
                        {"depth_mean", tree.depth_mean}});
  } else {
    text = summary(graph, tree) + "\nHOW      HOPS  VIEW  MESH  FINGERS  PEER\n";
  }
  const auto row = [&](const std::string& id, std::optional<std::size_t> depth) {
    const auto found = graph.peers.find(id);
    GraphPeer peer = found == graph.peers.end() ? GraphPeer{} : found->second;
    if (!peer.answered) peer.name = names(id);
    const auto at = roles.find(id);
    const Roles own = at == roles.end() ? Roles{} : at->second;
    const auto parent = graph.links.find(std::minmax(id, peer.from));
    const bool relayed = parent != graph.links.end() && parent->second.relayed;
    if (json) {
      Json line{{"t", "peer"},
                {"id", id},
                {"name", peer.name},
                {"way", to_string(peer.way)},
                {"from", peer.from},
                {"hops", peer.hops},
                {"view", own.view},
                {"mesh", own.mesh},
                {"fingers", own.fingers},
                {"relayed", relayed}};
      if (depth) line["depth"] = *depth;
      line["answered"] = peer.answered;
      if (graph.findings.has_verdicts) line.update(verdicts_json(graph.findings, id));
      text += line_of(line);
      return;
    }
    char columns[80];
    std::snprintf(columns, sizeof columns, "%-8s %4s  %4zu  %4zu  %7zu  ",
                  !peer.answered ? "silent" : to_string(peer.way).data(),
                  peer.way == Way::tree ? std::to_string(peer.hops).c_str() : "-", own.view, own.mesh,
                  own.fingers);
    text += columns + std::string(2 * std::min<std::size_t>(depth.value_or(0), 100), ' ') +
            name_of(id, peer) + "  " + short_id(id) + (relayed ? " (relayed)\n" : "\n");
  };
  for (const Tree::Row& each : tree.rows) row(each.id, each.depth);
  const auto others = [&](const char* title, const std::vector<std::string>& ids) {
    if (ids.empty()) return;
    if (!json) text += title;
    for (const std::string& id : ids) row(id, std::nullopt);
  };
  others("received from a peer that is no longer linked:\n", tree.unlinked);
  others("peers without the event (events are cached for limits.cache_age_max):\n", tree.without);
  others("subscribers that did not answer:\n", tree.unanswered);
  others("subscribers outside the topic's members:\n", tree.outside);
  return json ? text : text + verdicts_text(graph.findings);
}

std::string json_text(const Graph& graph) {
  std::map<std::string, Json> links;
  for (const auto& [ends, link] : graph.links) {
    const auto told = [&](const std::string& other) {
      return Json{{"peer", other},
                  {"active", link.active},
                  {"mesh", link.mesh},
                  {"finger", link.finger},
                  {"relayed", link.relayed},
                  {"rtt_us", link.rtt_us},
                  {"addresses", graph.peers.at(other).addresses}};
    };
    links[ends.first].push_back(told(ends.second));
    links[ends.second].push_back(told(ends.first));
  }
  Json peers = Json::array();
  for (const auto& [id, peer] : graph.peers) {
    if (!peer.answered) continue;
    Json entry{{"id", id},
               {"name", peer.name},
               {"addresses", peer.addresses},
               {"topics", peer.topics},
               {"passive", peer.passive},
               {"links", links[id].is_null() ? Json::array() : links[id]}};
    if (peer.way != Way::none) entry["way"] = to_string(peer.way);
    if (!peer.from.empty()) entry["from"] = peer.from;
    if (peer.hops > 0) entry["hops"] = peer.hops;
    peers.push_back(std::move(entry));
  }
  Json document{{"t", "topology"}};
  if (graph.event) {
    document["topic"] = graph.event->topic;
    document["event"] = Json{{"publisher", graph.event->publisher},
                             {"incarnation", graph.event->incarnation},
                             {"seq", graph.event->seq}};
  }
  document["peers"] = std::move(peers);
  return line_of(document);
}

std::string show_text(const Graph& graph, bool json) {
  std::map<std::string, std::map<std::string, GraphLink>> links_of;
  for (const auto& [ends, link] : graph.links)
    links_of[ends.first][ends.second] = links_of[ends.second][ends.first] = link;
  const GraphNames names{names_in(graph)};
  std::string text;
  for (const auto& [id, peer] : graph.peers) {
    Json around = Json::array();
    TableRows rows;
    for (const auto& [other, link] : links_of[id]) {
      around.push_back(
          Json{{"peer", other}, {"roles", roles(link)}, {"relayed", link.relayed}, {"rtt_us", link.rtt_us}});
      around.back().update(load_keys(graph.findings, id, other));
      rows.push_back({"  ", name_of(other, graph.peers.at(other)),
                      roles(link) + (link.relayed ? " (relayed)" : ""),
                      load_words(graph.findings, names, id, other)});
    }
    if (json) {
      text += line_of(Json{{"t", "peer"},
                           {"id", id},
                           {"name", peer.name},
                           {"answered", peer.answered},
                           {"addresses", peer.addresses},
                           {"topics", peer.topics},
                           {"links", around}});
      continue;
    }
    text += name_of(id, peer) + "  " + short_id(id) + "  ";
    text += peer.addresses.empty() ? "-" : printable(peer.addresses.front());
    text += peer.answered ? "  " + std::to_string(peer.topics) + " topics\n" : "  (did not answer)\n";
    text += table(std::move(rows));
  }
  for (const NamedId& node : json ? std::vector<NamedId>{} : graph.findings.silent)
    if (!graph.peers.contains(node.id))
      text += printable(node.name) + "  " + short_id(node.id) + "  -  (did not answer)\n";
  return text;
}

std::string dot_text(const Graph& graph) {
  std::string text =
      "graph boato {\n  layout=neato; overlap=false; splines=true;\n  node [shape=box, style=rounded, "
      "fontname=\"sans-serif\", fontsize=10];\n";
  for (const auto& [id, peer] : graph.peers) {
    const std::string address =
        peer.addresses.empty() ? "" : "\\n" + dot_escaped(printable(peer.addresses.front()));
    text += "  \"" + dot_escaped(short_id(id)) + "\" [label=\"" + dot_escaped(name_of(id, peer)) + address +
            '"' + (peer.answered ? "" : ", color=gray, fontcolor=gray") + "];\n";
  }
  for (const auto& [ends, link] : graph.links) {
    // Neighbours of the overlay graph in black; links that only topics use in blue.
    text += "  \"" + dot_escaped(short_id(ends.first)) + "\" -- \"" + dot_escaped(short_id(ends.second)) +
            "\" [color=" +
            (link.active ? "black"
             : link.mesh ? "steelblue"
                         : "lightsteelblue") +
            (link.active ? "" : ", len=2") + (link.relayed ? ", style=dashed" : "") + "];\n";
  }
  return text + "}\n";
}

std::string stats_text(const GraphStats& stats, bool json, const Findings& findings) {
  if (json) {
    Json line{{"t", "stats"},
              {"peers", stats.peers},
              {"answered", stats.answered},
              {"links", stats.links},
              {"active_links", stats.active},
              {"relayed_links", stats.relayed},
              {"one_sided_links", stats.one_sided},
              {"components", stats.components},
              {"largest_component", stats.largest},
              {"degree_min", stats.degree_min},
              {"degree_mean", stats.degree_mean},
              {"degree_max", stats.degree_max},
              {"diameter", stats.diameter},
              {"path_mean", stats.path_mean},
              {"clustering", stats.clustering},
              {"rtt_p50_us", stats.rtt_p50_us},
              {"rtt_max_us", stats.rtt_max_us}};
    line.update(findings_json(findings));
    return line_of(line);
  }
  const auto row = [](const std::string& name, const std::string& value) {
    return name + std::string(20 - name.size(), ' ') + value + '\n';
  };
  std::string further;
  for (const auto& [name, value] : finding_rows(findings)) further += row(name, value);
  return row("peers", std::to_string(stats.peers) + " (" + std::to_string(stats.answered) + " answered)") +
         row("links", std::to_string(stats.links) + " (" + std::to_string(stats.active) + " active, " +
                          std::to_string(stats.one_sided) + " reported by one end only)") +
         row("relayed links", std::to_string(stats.relayed)) +
         row("components", std::to_string(stats.components) + " (the largest has " +
                               std::to_string(stats.largest) + " peers)") +
         row("active neighbours", std::to_string(stats.degree_min) + " to " +
                                      std::to_string(stats.degree_max) + ", mean " +
                                      number(stats.degree_mean)) +
         row("diameter", std::to_string(stats.diameter) + ", mean path " + number(stats.path_mean)) +
         row("clustering", number(stats.clustering)) +
         row("round trip", "median " + number(static_cast<double>(stats.rtt_p50_us) / 1000) +
                               " ms, longest " + number(static_cast<double>(stats.rtt_max_us) / 1000) +
                               " ms") +
         further;
}

}  // namespace boato
