// SPDX-License-Identifier: Apache-2.0
#include "tools/topo/svg.hpp"

#include "node/util/printable.hpp"
#include "tools/topo/layout.hpp"
#include "tools/topo/print.hpp"
#include "tools/topo/tree.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>

namespace boato {
namespace {

constexpr double reach = 400;
constexpr std::size_t named_max = 200;  // more names cannot be read

template <class... Args>
std::string format(const char* how, Args... args) {
  std::array<char, 320> room;
  std::snprintf(room.data(), room.size(), how, args...);
  return room.data();
}

// Character data of XML, which cannot hold U+FFFE and U+FFFF.
std::string escaped(const std::string& raw) {
  const std::string text = printable(raw);
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (text.compare(i, 3, "\xef\xbf\xbe") == 0 || text.compare(i, 3, "\xef\xbf\xbf") == 0) {
      i += 2;
      out += text[i] == '\xbe' ? "\\ufffe" : "\\uffff";
    } else {
      out += c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : std::string(1, c);
    }
  }
  return out;
}

std::string edge(const Point& p, const Point& q, const char* style) {
  return format("<path d=\"M%.1f %.1fL%.1f %.1f\" fill=\"none\" %s/>\n", p.x * reach, p.y * reach,
                q.x * reach, q.y * reach, style);
}

// The name is drawn twice, because a white outline keeps it readable above the links.
std::string label(const Point& p, double size, const std::string& name) {
  std::string out;
  for (const char* style :
       {"stroke=\"#ffffff\" stroke-width=\"5\" stroke-linejoin=\"round\"", "fill=\"#222244\""})
    out += format("<text x=\"%.1f\" y=\"%.1f\" font-size=\"%.0f\" text-anchor=\"middle\" %s>", p.x * reach,
                  p.y * reach + 1.7 * size, size, style) +
           escaped(name) + "</text>\n";
  return out;
}

constexpr const char* finger_style = "stroke=\"#4477cc\" stroke-opacity=\"0.25\" stroke-dasharray=\"4 3\"";
constexpr const char* active_style = "stroke=\"#555577\" stroke-opacity=\"0.35\"";
constexpr const char* mesh_style = "stroke=\"#2a9d55\" stroke-opacity=\"0.5\"";
constexpr const char* relayed_style = "stroke=\"#9b4dca\" stroke-width=\"2.5\" stroke-dasharray=\"1 5\"";
constexpr const char* tree_style = "stroke=\"#d62828\" stroke-width=\"1.8\"";
constexpr const char* repair_style = "stroke=\"#e08a00\" stroke-width=\"1.8\" stroke-dasharray=\"6 3\"";

const char* fill(const Graph& graph, const GraphPeer& peer) {
  if (!peer.answered) return "#bbbbbb";
  if (!graph.event) return "#222244";
  switch (peer.way) {
    case Way::own:
    case Way::tree: return "#d62828";
    case Way::repair: return "#e08a00";
    case Way::missing: return "#ffffff";
    case Way::none:
    case Way::member: break;
  }
  return "#bbbbbb";
}

std::string legend(const Graph& graph) {
  std::string out;
  double y = 480;
  const auto line = [&](const std::string& text) {
    out += format("<text x=\"-480\" y=\"%.0f\" font-size=\"14\" fill=\"#222244\">", y) + escaped(text) +
           "</text>\n";
    y += 18;
  };
  const bool relayed = std::ranges::any_of(graph.links, [](const auto& link) { return link.second.relayed; });
  if (graph.event) line(summary(graph, grow(graph)));
  line(std::to_string(graph.peers.size()) + " peers: view grey, mesh green, fingers blue" +
       (relayed ? ", relayed dotted purple" : "") + (graph.event ? "; forwarded red, repaired orange" : ""));
  return out;
}

}  // namespace

std::string svg_text(const Graph& graph) {
  std::string out =
      "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"-500 -500 1000 1020\" "
      "font-family=\"sans-serif\">\n"
      "<rect x=\"-500\" y=\"-500\" width=\"1000\" height=\"1020\" fill=\"#ffffff\"/>\n";
  const std::map<std::string, Point> places = lay_out(graph);
  const double size = std::clamp(110 / std::sqrt(static_cast<double>(graph.peers.size() + 1)), 6.0, 26.0);
  out += format("<g stroke-width=\"%.1f\">\n", size / 10);
  const auto draw = [&](bool GraphLink::*role, const char* style) {
    for (const auto& [ends, link] : graph.links)
      if (link.*role) out += edge(places.at(ends.first), places.at(ends.second), style);
  };
  draw(&GraphLink::finger, finger_style);
  draw(&GraphLink::active, active_style);
  draw(&GraphLink::mesh, mesh_style);
  draw(&GraphLink::relayed, relayed_style);
  for (const auto& [id, peer] : graph.peers)
    if (graph.event && !peer.from.empty() && graph.peers.contains(peer.from))
      out += edge(places.at(peer.from), places.at(id), peer.way == Way::repair ? repair_style : tree_style);
  out += "</g>\n";
  for (const auto& [id, peer] : graph.peers) {
    const Point& p = places.at(id);
    const bool source = graph.event && id == graph.event->publisher;
    out += format("<circle cx=\"%.1f\" cy=\"%.1f\" r=\"%.1f\" fill=\"%s\" stroke=\"#222244\"><title>",
                  p.x * reach, p.y * reach, size * (source ? 0.75 : 0.5), fill(graph, peer));
    out += escaped(name_of(id, peer) + ' ' + id.substr(0, 12));
    if (graph.event) out += ": " + std::string{to_string(peer.way)};
    out += "</title></circle>\n";
  }
  if (graph.peers.size() <= named_max)
    for (const auto& [id, peer] : graph.peers) out += label(places.at(id), size, name_of(id, peer));
  return out + legend(graph) + "</svg>\n";
}

}  // namespace boato
