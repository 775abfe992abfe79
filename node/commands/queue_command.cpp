// SPDX-License-Identifier: Apache-2.0
#include "node/cli/ask.hpp"
#include "node/commands/commands.hpp"
#include "node/commands/queue_consumer.hpp"
#include "node/format/queue_json.hpp"
#include "node/util/units.hpp"

#include <csignal>

namespace boato {
namespace {

constexpr Duration queue_answer_within = std::chrono::seconds{10};

Exit run_consumer(const Arguments& arguments, const Config& config, Report& report) {
  auto format = EventFormat::parse(arguments.queue.format);
  if (!format) return report.error(format.error());
  Signals signals{SIGINT, SIGTERM};
  auto client = Client::open(config, arguments.join_given, signals, arguments.within);
  if (!client) return report.error(client.error());
  (*client)->allow_reconnecting(config);
  const Exit exit = QueueConsumer{arguments.queue, std::move(*format), **client, signals, report}.run();
  static_cast<void>((*client)->leave(report, std::chrono::seconds{2}));
  return exit;
}

Json queue_request(const QueueArguments& queue, Duration within) {
  const std::string& action = queue.action;
  Json request{{"do", "queue"}, {"queue", queue.name}, {"action", action}, {"within_us", within.count()}};
  if (action == "ls") request["action"] = "list";
  if (action == "rm") request["action"] = "remove";
  if (action == "poll") request["action"] = "info";
  if (action == "create") request["options"] = queue.options;
  if (!queue.leases.empty()) request["leases"] = queue.leases;
  if (queue.duration > Duration{0}) request["duration_us"] = queue.duration.count();
  return request;
}

void print_queue_answer(const std::string& action, const std::vector<Json>& items, Report& report) {
  if (report.json()) {
    for (const Json& item : items) report.out.line(to_line(item));
  } else if (action == "ls") {
    report.out.write(table(queue_rows(items)));
  } else if (action == "poll") {
    report.out.line(to_line(items.at(0).value("waiting", Json(0))));
  } else if (action == "info" || (action == "create" && !report.quiet())) {
    report.out.write(table(queue_facts(items.at(0), action == "info")));
  }
}

}  // namespace

Exit run_queue(const Arguments& arguments, const Config& config, Report& report) {
  const QueueArguments& queue = arguments.queue;
  if (!arguments.transfer.is_null()) return run_transfer(arguments, config, report);
  if (queue.action == "put") return run_pub(arguments, config, report);
  if (queue.action == "get" || queue.action == "watch") return run_consumer(arguments, config, report);
  const Duration within = queue.within.value_or(queue_answer_within);
  // The node's own timeout comes first, because it can name the cause.
  const Asked asked =
      ask_once(arguments, config, report, queue_request(queue, within),
               queue.leases.empty() ? 2 * within + std::chrono::seconds{1} : within,
               [&](const auto& items) { return queue.action != "ls" || !items || !items->empty(); });
  if (asked.failed) return *asked.failed;
  print_queue_answer(queue.action, asked.items, report);
  return Exit::done;
}

}  // namespace boato
