// SPDX-License-Identifier: Apache-2.0
#include "node/cli/overlay_text.hpp"

#include "node/util/join_texts.hpp"
#include "node/util/printable.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <map>

namespace boato {
namespace {

double number_of(const Json& item, const char* key) {
  const auto value = item.find(key);
  return value != item.end() && value->is_number() ? value->get<double>() : 0;
}

// A figure that no peer has reported is "?".
std::string figure_of(const Json& item, const char* key) {
  return item.value(key, Json{}).is_number() ? std::to_string(std::llround(number_of(item, key))) : "?";
}

std::string words_in(const Json& item, const char* key) {
  const std::string text = printable(item.value(key, ""));
  return text.empty() ? "-" : text;
}

std::string size_in(const Json& item, const char* key) {
  return rounded_size(static_cast<std::uint64_t>(number_of(item, key)));
}

std::string replicas_of(const Json& item) {
  if (number_of(item, "replicas") == 0) return "-";
  return figure_of(item, "replicas_available") + '/' + figure_of(item, "replicas") +
         (item.value("quorum", true) ? "" : " no quorum");
}

std::string oldest_of(const Json& queue) {
  if (number_of(queue, "waiting") + number_of(queue, "leases") == 0) return "-";
  return rounded_duration(static_cast<std::uint64_t>(number_of(queue, "oldest_age_us") / 1e6));
}

// A row, and how notable it is.
using RankedRow = std::pair<double, std::vector<std::string>>;

RankedRow node_row(const Json& node) {
  const bool is_up = node.value("state", "") == "up";
  return {is_up ? 0.0 : 1.0,
          {words_in(node, "name"), words_in(node, "state"), words_in(node, "kind"), words_in(node, "site"),
           figure_of(node, "replicas"), is_up ? figure_of(node, "published_per_s") : "-",
           node.contains("store") ? size_in(node["store"], "bytes") : "-"}};
}

RankedRow topic_row(const Json& topic) {
  return {number_of(topic, "events_per_s"),
          {words_in(topic, "name"), figure_of(topic, "members"), replicas_of(topic),
           figure_of(topic, "events_per_s"), figure_of(topic, "lag")}};
}

RankedRow queue_row(const Json& queue) {
  return {number_of(queue, "waiting"),
          {words_in(queue, queue.contains("group") ? "group" : "name"), figure_of(queue, "waiting"),
           oldest_of(queue), figure_of(queue, "leases"), figure_of(queue, "consumers"),
           figure_of(queue, "acked_per_s"), replicas_of(queue)}};
}

RankedRow gateway_row(const Json& gateway) {
  return {number_of(gateway, "connections"),
          {words_in(gateway, "protocol"), words_in(gateway.value("node", Json::object()), "name"),
           figure_of(gateway, "connections"), figure_of(gateway, "messages_in"),
           figure_of(gateway, "messages_out"),
           printable(join_texts(gateway.value("listen", std::vector<std::string>{}), " "))}};
}

}  // namespace

std::string health_line(const Json& health) {
  const Json nodes = health.value("nodes", Json::object());
  const std::size_t problems = health.value("problems", Json::array()).size();
  std::string text = figure_of(nodes, "up") + (number_of(nodes, "up") == 1 ? " node up" : " nodes up");
  for (const char* state : {"down", "silent"})
    if (number_of(nodes, state) > 0) text += ", " + figure_of(nodes, state) + ' ' + state;
  return text + ": " + (problems == 0 ? "no" : std::to_string(problems)) +
         (problems == 1 ? " problem" : " problems");
}

TableRows problem_rows(const Json& health, bool with_remedies) {
  TableRows rows;
  for (const Json& problem : health.value("problems", Json::array())) {
    const double age_us = std::max(number_of(health, "surveyed_us") - number_of(problem, "since_us"), 0.0);
    rows.push_back({words_in(problem, "severity"), rounded_duration(static_cast<std::uint64_t>(age_us / 1e6)),
                    words_in(problem, "detail")});
    if (with_remedies) rows.push_back({"", "", "-> " + words_in(problem, "remedy")});
  }
  return rows;
}

std::string totals_line(const Json& overview) {
  const Json totals = overview.value("totals", Json::object());
  return figure_of(totals, "published_per_s") + " events/s, " + size_in(totals, "sent_bytes_per_s") +
         "/s sent, " + size_in(totals, "store_bytes") + " stored, " + figure_of(totals, "waiting") +
         " messages waiting";
}

TableRows view_rows(const Json& view) {
  using Layout = std::pair<std::vector<std::string>, RankedRow (*)(const Json&)>;
  const auto queue_heading = [](const char* first) {
    return std::vector<std::string>{first, "WAITING", "OLDEST", "LEASES", "CONSUMERS", "ACKS/S", "REPLICAS"};
  };
  const std::map<std::string, Layout> layouts{
      {"nodes", {{"NODE", "STATE", "KIND", "SITE", "REPLICAS", "EVENTS/S", "STORED"}, node_row}},
      {"topics", {{"TOPIC", "MEMBERS", "REPLICAS", "EVENTS/S", "CURSOR LAG"}, topic_row}},
      {"queues", {queue_heading("QUEUE"), queue_row}},
      {"groups", {queue_heading("GROUP"), queue_row}},
      {"gateways", {{"GATEWAY", "NODE", "CONNECTIONS", "IN", "OUT", "ADDRESSES"}, gateway_row}}};
  const auto layout = layouts.find(view.value("t", ""));
  if (layout == layouts.end()) return {};
  std::multimap<double, std::vector<std::string>, std::greater<>> ranked;
  for (const Json& item : view.value(layout->first, Json::array()))
    ranked.insert(layout->second.second(item));
  TableRows rows{layout->second.first};
  for (auto& [rank, row] : ranked) rows.push_back(std::move(row));
  return rows;
}

}  // namespace boato
