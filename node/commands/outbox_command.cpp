// SPDX-License-Identifier: Apache-2.0
// `boato outbox`: lists, exports and discards the events that wait on the local node's disk.
#include "node/cli/client.hpp"
#include "node/cli/overlay_text.hpp"
#include "node/commands/commands.hpp"
#include "node/util/table.hpp"
#include "node/util/text.hpp"

#include <csignal>

namespace boato {
namespace {

constexpr Duration outbox_answer_within = std::chrono::minutes{2};

std::string outbox_table(const std::vector<Json>& topics) {
  TableRows rows{{"TOPIC", "EVENTS", "SIZE", "OLDEST", "DROPPED", "STATE"}};
  for (const Json& topic : topics) {
    const auto number = [&](const char* key) { return topic.value(key, std::uint64_t{0}); };
    const std::string obstacle = printable(topic.value("obstacle", ""));
    rows.push_back({printable(topic.value("topic", "")), std::to_string(number("events")),
                    rounded_size(number("bytes")), rounded_duration(number("age_s")),
                    std::to_string(number("dropped")),
                    !obstacle.empty()      ? "stuck: " + obstacle
                    : number("events") > 0 ? "waiting"
                                           : "empty"});
  }
  return table(rows);
}

}  // namespace

Exit run_outbox(const Arguments& arguments, const Config& config, Report& report) {
  Signals signals{SIGINT, SIGTERM};
  const auto client = Client::open(config, false, signals);
  if (!client) return report.error(client.error());
  if ((*client)->is_guest())
    return report.error(Error{Errc::unreachable, "no node is running here: start it to use its outbox"});
  const std::string& action = arguments.topic.action;
  Json request{{"do", "outbox"}};
  if (action != "ls") request["topic"] = arguments.topic.name;
  if (action == "discard") request["discard"] = true;
  for (;;) {
    const auto items = (*client)->ask(request, outbox_answer_within);
    if (!items) return report.error(items.error());
    if (report.json() || action == "export")
      for (const Json& item : *items) report.out.line(to_line(item));
    else if (action == "ls")
      report.out.write(outbox_table(*items));
    else
      report.say("discarded " + items->front().at("events").dump() + " events");
    if (action != "export" || items->empty()) return Exit::done;
    request["after"] = items->back().at("id");
  }
}

}  // namespace boato
