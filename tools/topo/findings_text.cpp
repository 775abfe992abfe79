// SPDX-License-Identifier: Apache-2.0
#include "tools/topo/findings_text.hpp"

#include "node/util/printable.hpp"
#include "node/util/rounded_text.hpp"
#include "node/util/table.hpp"
#include "node/util/verdict_words.hpp"

#include <algorithm>
#include <functional>

namespace boato {
namespace {

constexpr std::size_t printed_links_max = 20;

std::string rate_of(std::uint64_t bytes_per_s) { return rate_text(static_cast<double>(bytes_per_s)); }

std::string names_of(const std::vector<NamedId>& peers) {
  std::vector<std::string> names(peers.size());
  std::ranges::transform(peers, names.begin(), &NamedId::name);
  return printable(some_names(names));
}

std::vector<std::string> names_of(const std::vector<std::string>& ids, const GraphNames& names) {
  std::vector<std::string> list(ids.size());
  std::ranges::transform(ids, list.begin(), std::cref(names));
  return list;
}

Json named_json(const std::vector<NamedId>& peers) {
  Json list = Json::array();
  for (const NamedId& peer : peers) list.push_back(Json{{"id", peer.id}, {"name", peer.name}});
  return list;
}

Json load_json(const ReportedLoad& load, const GraphNames& names) {
  Json topics = Json::array();
  for (const auto& [topic, rate] : load.topics)
    topics.push_back(Json{{"topic", topic}, {"bytes_per_s", rate}});
  return Json{{"t", "link"},
              {"from", load.from},
              {"to", load.to},
              {"from_name", names(load.from)},
              {"to_name", names(load.to)},
              {"sent_bytes_per_s", load.sent},
              {"received_bytes_per_s", load.received},
              {"backlog_bytes", load.backlog},
              {"rtt_us", load.rtt_us},
              {"saturated", load.saturated},
              {"relays", names_of(load.relays, names)},
              {"delayed", names_of(load.delayed, names)},
              {"topics", std::move(topics)}};
}

std::vector<std::string> load_row(const ReportedLoad& load, const GraphNames& names) {
  const auto topic_words = [](const auto& topic) { return topic.first + " (" + rate_of(topic.second) + ')'; };
  return {printable(names(load.from) + " -> " + names(load.to)),
          rate_of(load.sent),
          rate_of(load.received),
          rounded_size(load.backlog) + (load.saturated ? ", saturated" : ""),
          load.rtt_us > 0 ? round_trip_text(Duration{load.rtt_us}) : "-",
          load.relays.empty() ? "-" : printable(join_texts(load.relays, ", ", std::cref(names))),
          printable(join_texts(load.topics, ", ", topic_words))};
}

}  // namespace

std::string GraphNames::operator()(const std::string& id) const {
  const auto name = names_.find(id);
  return name == names_.end() || name->second.empty() ? id.substr(0, 12) : name->second;
}

std::string links_text(const Graph& graph, bool json) {
  const GraphNames names{names_in(graph)};
  std::vector<const ReportedLoad*> loads;
  loads.reserve(graph.findings.loads.size());
  for (const auto& [ends, load] : graph.findings.loads) loads.push_back(&load);
  std::ranges::stable_sort(loads, std::greater{}, [](const ReportedLoad* load) {
    return std::pair{load->saturated, std::max(load->sent, load->received)};
  });
  std::string lines, notes;
  TableRows rows{{"LINK", "SENT", "RECEIVED", "BACKLOG", "ROUND TRIP", "RELAYS", "BUSIEST TOPICS"}};
  for (const ReportedLoad* load : loads) {
    if (json) lines += to_line(load_json(*load, names)) + '\n';
    if (!load->saturated && rows.size() > printed_links_max) continue;
    rows.push_back(load_row(*load, names));
    if (!load->delayed.empty())
      notes += rows.back().front() + " delays the subscribers at " +
               printable(some_names(names_of(load->delayed, names))) + ".\n";
  }
  if (json) return lines;
  if (loads.size() >= rows.size())
    notes += "These are the busiest of " + std::to_string(loads.size()) + " links. --json lists all.\n";
  if (!graph.findings.silent.empty()) notes += "No answer from " + names_of(graph.findings.silent) + ".\n";
  return (loads.empty() ? "No peer has reported the load of a link.\n" : table(rows)) + notes;
}

Json load_keys(const Findings& findings, const std::string& from, const std::string& to) {
  const auto found = findings.loads.find(std::minmax(from, to));
  if (found == findings.loads.end()) return Json::object();
  const ReportedLoad& load = found->second;
  const bool is_sender = load.from == from;
  return Json{{"sent_bytes_per_s", is_sender ? load.sent : load.received},
              {"received_bytes_per_s", is_sender ? load.received : load.sent},
              {"saturated", is_sender && load.saturated}};
}

std::string load_words(const Findings& findings, const GraphNames& names, const std::string& from,
                       const std::string& to) {
  const auto found = findings.loads.find(std::minmax(from, to));
  if (found == findings.loads.end()) return {};
  const ReportedLoad& load = found->second;
  const bool is_sender = load.from == from;
  std::string words = rate_of(is_sender ? load.sent : load.received) + " out, " +
                      rate_of(is_sender ? load.received : load.sent) + " in";
  if (load.rtt_us > 0) words += ", " + round_trip_text(Duration{load.rtt_us});
  if (!load.relays.empty()) words += ", through " + join_texts(load.relays, ", ", std::cref(names));
  if (is_sender && load.backlog > 0) words += ", " + rounded_size(load.backlog) + " wait";
  if (!load.topics.empty()) words += ", mostly " + load.topics.front().first;
  return printable(words) + (load.saturated ? ", saturated" : "");
}

std::vector<std::pair<std::string, std::string>> finding_rows(const Findings& findings) {
  std::vector<std::pair<std::string, std::string>> rows;
  if (!findings.leaves.empty()) rows.emplace_back("leaves", std::to_string(findings.leaves.size()));
  if (!findings.silent.empty()) rows.emplace_back("no answer from", names_of(findings.silent));
  if (!findings.has_weak_points) return rows;
  for (const WeakSpot& cut : findings.cut_nodes)
    rows.emplace_back("cut node", names_of(cut.ends) + ": its loss cuts off " + names_of(cut.cut_off));
  if (findings.cut_nodes.empty()) rows.emplace_back("cut nodes", "none");
  for (const WeakSpot& link : findings.single_links) {
    const auto site_words = [](const std::string& site) { return site.empty() ? "no site" : site; };
    rows.emplace_back("single link", printable(join_texts(link.ends, " -- ", &NamedId::name) + " (" +
                                               join_texts(link.sites, ", ", site_words)) +
                                         "): its loss cuts off " + names_of(link.cut_off));
  }
  if (findings.single_links.empty()) rows.emplace_back("single links", "none");
  return rows;
}

Json findings_json(const Findings& findings) {
  Json json{{"leaves", findings.leaves.size()}, {"silent", named_json(findings.silent)}};
  if (!findings.has_weak_points) return json;
  Json nodes = Json::array(), links = Json::array();
  for (const WeakSpot& cut : findings.cut_nodes) {
    nodes.push_back(named_json(cut.ends).front());
    nodes.back()["cut_off"] = named_json(cut.cut_off);
  }
  for (const WeakSpot& link : findings.single_links) {
    Json ends = named_json(link.ends);
    for (std::size_t end = 0; end < ends.size(); ++end) ends[end]["site"] = link.sites.at(end);
    links.push_back(Json{{"ends", std::move(ends)}, {"cut_off", named_json(link.cut_off)}});
  }
  json["cut_nodes"] = std::move(nodes);
  json["single_links"] = std::move(links);
  return json;
}

std::string verdicts_text(const Findings& findings) {
  if (!findings.has_verdicts) return {};
  VerdictTally tally;
  TableRows rows{{"PEER", "SUBSCRIPTION", "VERDICT"}};
  for (const StatedVerdict& each : findings.verdicts) {
    tally.add(each.verdict, each.count);
    rows.push_back({printable(each.peer.name), printable(counted_subscription(each.subscription, each.count)),
                    printable(verdict_words(each.verdict, each.detail))});
  }
  for (const NamedId& peer : findings.silent) tally.add_silent(peer.name);
  return '\n' + (rows.size() > 1 ? table(rows) : "") + printable(tally.text()) + '\n';
}

Json verdicts_json(const Findings& findings, const std::string& peer) {
  Json json{{"subscriptions", Json::array()}};
  for (const StatedVerdict& each : findings.verdicts) {
    if (each.peer.id != peer) continue;
    json["subscriptions"].push_back(Json{{"subscription", each.subscription},
                                         {"count", each.count},
                                         {"verdict", each.verdict},
                                         {"detail", each.detail}});
    if (verdict_rank(each.verdict) >= verdict_rank(json.value("verdict", "consumed")))
      json.update(Json{{"verdict", each.verdict}, {"detail", each.detail}});
  }
  return json;
}

}  // namespace boato
