// SPDX-License-Identifier: Apache-2.0
// status, peers: looking at a peer and at its links.
#include "node/cli/ask.hpp"
#include "node/cli/overlay_text.hpp"
#include "node/cli/status_summary.hpp"
#include "node/commands/commands.hpp"
#include "node/format/queue_json.hpp"
#include "node/util/text.hpp"

#include <unistd.h>

namespace boato {
namespace {

constexpr Duration answer_within = std::chrono::seconds{10};

std::string list_words(const Json& list) {
  std::string text;
  for (const Json& word : list) {
    if (word.is_string()) text += (text.empty() ? "" : " ") + printable(word.get<std::string>());
  }
  return text;
}

void print_json(const std::vector<Json>& items, Report& report) {
  for (const Json& item : items) report.out.line(to_line(item));
}

void print_links(const std::vector<Json>& items, Report& report) {
  std::vector<std::vector<std::string>> rows{
      {"PEER", "ROLES", "ROUND TRIP", "ADDRESSES", "NAME", "SENT", "RECEIVED", "BACKLOG"}};
  for (const Json& item : items) {
    std::string roles;
    for (const char* role : {"active", "mesh", "finger", "relayed"}) {
      if (item.value(role, false)) roles += (roles.empty() ? "" : ",") + std::string{role};
    }
    if (item.contains("relay_names")) roles += " by " + list_words(item["relay_names"]);
    rows.push_back({item.value("id", ""), roles.empty() ? "-" : roles,
                    round_trip_text(Duration{item.value("rtt_us", std::int64_t{0})}),
                    list_words(item.value("addresses", Json::array())), printable(item.value("name", "")),
                    rate_text(item.value("sent_bytes_per_s", 0.0)),
                    rate_text(item.value("received_bytes_per_s", 0.0)),
                    rounded_size(item.value("backlog_bytes", std::uint64_t{0})) +
                        (item.value("saturated", false) ? ", saturated" : "")});
  }
  report.out.write(table(rows));
}

// "lat=38.661 site=lab"
std::string words_of(const Json& attributes) {
  std::string text;
  for (const auto& [name, value] : attributes.items())
    text += (text.empty() ? "" : " ") + printable(name) + "=" +
            (value.is_string() ? printable(value.get<std::string>()) : to_line(value));
  return text;
}

void print_members(const std::vector<Json>& items, Report& report) {
  std::vector<std::vector<std::string>> rows{{"MEMBER", "FILTER", "ATTRIBUTES", "NAME", ""}};
  for (const Json& item : items) {
    const std::string interest = item.value("interest", "");
    rows.push_back({item.value("id", ""),
                    interest == "false"  ? "publishes only"
                    : interest == "true" ? "everything"
                                         : printable(interest),
                    words_of(item.value("attrs", Json::object())), printable(item.value("name", "")),
                    item.value("self", false) ? "this peer" : ""});
  }
  report.out.write(table(rows));
}

void print_queues(const Json& status, Report& report) {
  const Json queues = status.value("queues", Json::array());
  if (!queues.empty()) report.out.write('\n' + table(queue_rows(queues)));
}

void print_gateways(const Json& status, Report& report) {
  const Json gateways = status.value("gateways", Json::array());
  if (!gateways.empty()) report.out.write('\n' + table(gateway_rows(gateways)));
}

// The largest; --json has all.
void print_drops(const Json& drops, bool with_names, Report& report) {
  constexpr std::size_t rows_max = 12;
  if (drops.empty()) return report.out.write("\nno drops\n");
  std::vector<std::vector<std::string>> rows{{"DROPPED", "REASON", "TOPIC", "PEER"}};
  for (const Json& drop : drops) {
    if (rows.size() > rows_max) break;
    const bool other = drop.value("other", false);
    const std::string none = other ? "other" : "-";
    rows.push_back({to_line(drop.value("count", Json(0))), printable(drop.value("reason", "")),
                    printable(drop.value("topic", none)), drop.value("peer", none).substr(0, 12)});
    if (with_names && drop.contains("peer_name"))
      rows.back().back() += ' ' + printable(drop.value("peer_name", ""));
  }
  report.out.write('\n' + table(rows));
  if (drops.size() > rows_max)
    report.out.write("and " + std::to_string(drops.size() - rows_max) + " more: see 'boato status --json'\n");
}

// The node's own state is on the screen before the survey begins.
void print_health(const Arguments& arguments, const Config& config, Report& report) {
  report.out.flush();
  const auto health = arguments.join_given ? std::nullopt : ask_local_health(config);
  if (health && !health->value("problems", Json::array()).empty())
    report.out.write("\noverlay: " + health_line(*health) + '\n' + table(problem_rows(*health, false)));
}

}  // namespace

Exit run_status(const Arguments& arguments, const Config& config, Report& report) {
  const Asked asked = ask_once(arguments, config, report, Json{{"do", "status"}}, answer_within);
  if (asked.failed) return *asked.failed;
  if (report.json()) {
    print_json(asked.items, report);
  } else if (!asked.items.empty() && !report.verbose() && ::isatty(STDOUT_FILENO) == 1) {
    report.out.write(status_summary(asked.items.front()));
    print_queues(asked.items.front(), report);
    print_gateways(asked.items.front(), report);
    print_drops(asked.items.front().value("drops", Json::array()), true, report);
    print_health(arguments, config, report);
    report.out.line("\nRun 'boato status -v' for all fields and counters.");
  } else if (!asked.items.empty()) {
    std::vector<std::vector<std::string>> rows;
    for (const auto& [key, value] : asked.items.front().items()) {
      if (key == "t" || key == "drops" || key == "queues" || key == "gateways") continue;
      if (key == "counters") {
        for (const auto& [name, counter] : value.items()) rows.push_back({name, to_line(counter)});
      } else if (value.is_array() && !value.empty() && value.front().is_object()) {
        const char* shown = key == "problems" ? "detail" : key == "leaves" ? "name" : "topic";
        for (const Json& each : value) rows.push_back({key, printable(each.value(shown, ""))});
      } else {
        rows.push_back({key, value.is_string()  ? printable(value.get<std::string>())
                             : value.is_array() ? list_words(value)
                                                : to_line(value)});
      }
    }
    report.out.write(table(rows));
    print_queues(asked.items.front(), report);
    print_gateways(asked.items.front(), report);
    print_drops(asked.items.front().value("drops", Json::array()), ::isatty(STDOUT_FILENO) == 1, report);
    print_health(arguments, config, report);
  }
  report.out.flush();
  return Exit::done;
}

Exit run_peers(const Arguments& arguments, const Config& config, Report& report) {
  const std::string& topic = arguments.look.topic;
  const Json request =
      topic.empty() ? Json{{"do", "peers"}} : Json{{"do", "topic"}, {"topic", topic}, {"members", true}};
  const Asked asked = ask_once(arguments, config, report, request, answer_within, [](const auto& items) {
    return items ? !items->empty() : items.error().code != Errc::no_such;
  });
  if (asked.failed) return *asked.failed;
  if (report.json()) {
    print_json(asked.items, report);
  } else if (topic.empty()) {
    print_links(asked.items, report);
  } else {
    print_members(asked.items, report);
  }
  report.out.flush();
  return Exit::done;
}

}  // namespace boato
