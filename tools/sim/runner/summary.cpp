// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/runner/summary.hpp"

#include "node/util/join_texts.hpp"
#include "node/util/printable.hpp"
#include "node/util/rounded_text.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <map>
#include <span>

namespace boato::sim {
namespace {

constexpr std::size_t busiest_listed = 3, names_listed = 4, label_width = 15;

std::string with_decimals(double value, int decimals) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.*f", decimals, value);
  return text.data();
}

template <class Item, class Load>
void keep_busiest(std::vector<Item>& items, Load load) {
  std::ranges::stable_sort(items, std::greater{}, load);
  items.resize(std::min(items.size(), busiest_listed));
}

}  // namespace

void Summary::set_timing(const Histogram& latency_us, const Histogram& hops) {
  const auto duration = [](std::uint64_t us) { return Duration{static_cast<Duration::rep>(us)}; };
  latency_p50 = duration(latency_us.at(0.5));
  latency_p99 = duration(latency_us.at(0.99));
  latency_max = duration(latency_us.worst());
  hops_mean = hops.mean();
  hops_max = hops.worst();
}

void Summary::set_load(std::vector<LinkRate> links,
                       const std::function<std::string(std::uint32_t)>& name_of_peer) {
  std::map<std::uint32_t, Node> nodes;
  for (const LinkRate& link : links) {
    bytes_per_s += link.bytes_per_s;
    nodes[link.from].sent_bytes_per_s += link.bytes_per_s;
    nodes[link.to].received_bytes_per_s += link.bytes_per_s;
  }
  for (const auto& [peer, node] : nodes)
    busiest_nodes.push_back({name_of_peer(peer), node.sent_bytes_per_s, node.received_bytes_per_s});
  keep_busiest(busiest_nodes,
               [](const Node& node) { return node.sent_bytes_per_s + node.received_bytes_per_s; });
  keep_busiest(links, &LinkRate::bytes_per_s);
  for (const LinkRate& link : links)
    busiest_links.push_back({name_of_peer(link.from), name_of_peer(link.to), link.bytes_per_s});
}

std::string summary_rows(const Summary& s) {
  std::string rows =
      summary_row("delivery", s.expected == 0 ? "no subscriber expects an event"
                                              : percentage(s.delivered, s.expected) + " of " +
                                                    counted(s.expected, "delivery", "deliveries") + " (" +
                                                    counted(s.events, "event") + ")");
  if (s.hops_max > 0) {
    rows +=
        summary_row("latency", "median " + rounded_time(s.latency_p50) + ", 99 % within " +
                                   rounded_time(s.latency_p99) + ", worst " + rounded_time(s.latency_max));
    rows += summary_row("hops",
                        with_decimals(s.hops_mean, 1) + " on average, at most " + std::to_string(s.hops_max));
  }
  if (s.busiest_links.empty()) return rows;
  rows += summary_row("traffic", rate_text(s.bytes_per_s) + " on all links together");
  rows += summary_row("busiest links", join_texts(s.busiest_links, ", ", [](const Summary::Link& link) {
                        return link.from + " -> " + link.to + " " + rate_text(link.bytes_per_s);
                      }));
  rows += summary_row("busiest nodes", join_texts(s.busiest_nodes, ", ", [](const Summary::Node& node) {
                                         return node.name + " " +
                                                rate_text(node.sent_bytes_per_s + node.received_bytes_per_s);
                                       }) + " (in and out)");
  return rows;
}

std::string summary_row(std::string_view label, std::string_view text) {
  return std::string{label}.append(label_width - label.size(), ' ') + printable(text) + "\n";
}

std::string rounded_time(Duration time) {
  if (time < std::chrono::seconds{1}) return round_trip_text(time);
  return with_decimals(std::chrono::duration<double>{time}.count(), 1) + " s";
}

std::string counted(std::uint64_t count, std::string_view noun, std::string_view plural) {
  std::string text = std::to_string(count);
  for (std::size_t end = text.size(); end > 3; end -= 3) text.insert(end - 3, 1, ',');
  text.append(" ").append(count == 1 || plural.empty() ? noun : plural);
  return count != 1 && plural.empty() ? text + "s" : text;
}

std::string percentage(std::uint64_t part, std::uint64_t whole) {
  if (part >= whole) return "100 %";
  return with_decimals(std::floor(1000 * static_cast<double>(part) / static_cast<double>(whole)) / 10, 1) +
         " %";
}

std::string first_names(const std::vector<std::string>& names) {
  if (names.size() <= names_listed + 1) return join_texts(names, ", ");
  return join_texts(std::span{names}.first(names_listed), ", ") + " and " +
         std::to_string(names.size() - names_listed) + " more";
}

}  // namespace boato::sim
