// SPDX-License-Identifier: Apache-2.0
// `boato nodes`: lists the node register, forgets a node, or checks whether a node may stop.
#include "node/cli/ask.hpp"
#include "node/commands/commands.hpp"
#include "node/util/join_texts.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"
#include "node/util/verdict_words.hpp"

#include <chrono>

namespace boato {
namespace {

constexpr Duration nodes_answer_within = std::chrono::seconds{60};

std::string listed_texts(const Json& item, const char* key) {
  return printable(join_texts(item.value(key, std::vector<std::string>{}), ", "));
}

std::string or_dash(const std::string& cell) { return cell.empty() ? "-" : printable(cell); }

std::string node_state_text(const Json& node) {
  std::string state = node.value("state", "");
  const Duration since{node.value("since_us", Duration::rep{0})};
  if (state == "down" && since > Duration{0})
    state += " since " + to_text(WallTime{since}).substr(0, std::size("YYYY-MM-DDTHH:MM:SS") - 1) + 'Z';
  if (node.value("joining", false)) state += ", joining";
  if (node.value("old_copy", false)) state += ", old copy";
  return state;
}

std::string node_tags_text(const Json& node) {
  const Json tags = node.value("tags", Json::object());
  std::vector<std::string> pairs;
  for (const auto& [name, value] : tags.items())
    if (name != "site")
      pairs.push_back(name + '=' + (value.is_string() ? value.get<std::string>() : to_line(value)));
  return join_texts(pairs, " ");
}

void print_nodes(const std::vector<Json>& nodes, Report& report) {
  std::vector<std::vector<std::string>> rows{
      {"NAME", "ID", "STATE", "STORES", "REPLICAS", "SITE", "VERSION", "ADDRESSES", "TAGS"}};
  for (const Json& node : nodes) {
    const char* stores = !node.value("storage", false) ? "no" : node.value("disk", false) ? "disk" : "memory";
    rows.push_back({printable(node.value("name", "")), node.value("id", "").substr(0, 12),
                    node_state_text(node), stores, to_line(node.value("replicas", Json(0))),
                    or_dash(node.value("site", "")), or_dash(node.value("version", "")),
                    or_dash(listed_texts(node, "addresses")), or_dash(node_tags_text(node))});
  }
  report.out.write(table(rows));
}

void print_risks(const std::vector<Json>& risks, Report& report) {
  std::vector<std::vector<std::string>> rows{{"TOPIC", "READY", "NEEDED", "MISSING"}};
  for (const Json& risk : risks)
    if (risk.value("t", "") == "at_risk")
      rows.push_back({printable(risk.value("topic", "")), to_line(risk.value("ready", Json(0))),
                      to_line(risk.value("needed", Json(0))), or_dash(listed_texts(risk, "missing"))});
  if (rows.size() > 1) report.out.write(table(rows));
}

Error stop_refusal(const std::string& name, const std::vector<Json>& risks) {
  std::vector<std::string> causes, cut_off;
  std::size_t topics = 0;
  for (const Json& risk : risks) {
    topics += risk.value("t", "") == "at_risk" ? 1 : 0;
    for (const Json& node : risk.value("nodes", Json::array())) cut_off.push_back(node.value("name", ""));
  }
  std::ranges::sort(cut_off);
  if (topics > 0)
    causes.push_back(std::to_string(topics) + (topics == 1 ? " topic" : " topics") + " would have no quorum");
  if (!cut_off.empty())
    causes.push_back((risks.back().value("sure", true)
                          ? "it is the only connection to "
                          : "some nodes did not answer, and it may be the only connection to ") +
                     printable(some_names(cut_off)));
  return {topics > 0 ? Errc::no_quorum : Errc::unreachable,
          name + " may not stop now: " + join_texts(causes, ", and ")};
}

}  // namespace

Exit run_nodes(const Arguments& arguments, const Config& config, Report& report) {
  const NodesArguments& nodes = arguments.nodes;
  Json request{{"do", "nodes"}};
  if (!nodes.action.empty()) request[nodes.action] = nodes.name;
  const Asked asked = ask_once(arguments, config, report, request, nodes_answer_within);
  if (asked.failed) return *asked.failed;
  const std::string name = printable(nodes.name);
  if (report.json()) {
    for (const Json& item : asked.items) report.out.line(to_line(item));
  } else if (nodes.action.empty()) {
    print_nodes(asked.items, report);
  } else if (nodes.action == "check") {
    print_risks(asked.items, report);
    if (asked.items.empty())
      report.say(name + " may stop: every topic keeps its quorum, and no node is cut off");
  } else if (!asked.items.empty() && asked.items.front().value("device", false)) {
    report.say("forgot the device " + name);
  } else {
    report.say("forgot " + name + "; its replicas are replaced where a quorum and a spare node exist");
  }
  if (nodes.action != "check" || asked.items.empty()) return Exit::done;
  report.out.flush();
  return report.error(stop_refusal(name, asked.items));
}

}  // namespace boato
