// SPDX-License-Identifier: Apache-2.0
// `boato backup` and `boato restore`, and `boato queue` with export, import, peek and move.
#include "node/cli/client.hpp"
#include "node/commands/commands.hpp"
#include "node/format/event_format.hpp"
#include "node/format/progress.hpp"
#include "node/util/join_texts.hpp"

#include <csignal>

namespace boato {
namespace {

std::uint64_t total_in(const Json& totals, const char* key) { return totals.value(key, std::uint64_t{0}); }

std::string totals_text(const Json& totals, bool whole_overlay) {
  std::vector<std::string> parts;
  for (const std::string key : {"topics", "events", "cursors", "queues", "messages", "rules"}) {
    const std::uint64_t count = total_in(totals, key.c_str());
    if (whole_overlay || key == "messages")
      parts.push_back(std::to_string(count) + ' ' + (count == 1 ? key.substr(0, key.size() - 1) : key));
  }
  if (const std::uint64_t duplicate = total_in(totals, "duplicate"); duplicate > 0)
    parts.push_back(std::to_string(duplicate) + " of them already imported");
  return join_texts(parts, ", ");
}

Exit report_transfer(const std::vector<Json>& items, const EventFormat& format, bool whole_overlay,
                     Report& report) {
  std::uint64_t missing = 0;
  for (const Json& item : items) {
    std::string text;
    missing += total_in(item, "missing");
    if (report.json())
      text = to_line(item) + '\n';
    else if (item.value("t", "") == "event")
      format.print(item, text);
    else
      report.say(totals_text(item, whole_overlay));
    report.out.write(text);
  }
  report.out.flush();
  if (missing == 0) return Exit::done;
  return report.error(
      Exit::lost, Errc::no_such,
      "the file lacks " + std::to_string(missing) + " events or messages that no replica could supply");
}

}  // namespace

Exit run_transfer(const Arguments& arguments, const Config& config, Report& report) {
  const auto format = EventFormat::parse(arguments.queue.format);
  if (!format) return report.error(format.error());
  Signals signals{SIGINT, SIGTERM};
  auto client = Client::open(config, arguments.join_given, signals);
  if (!client) return report.error(client.error());
  Progress progress{report, "events and messages"};
  std::uint64_t shown = 0;
  const auto take_progress = [&](const Json& item) {
    if (item.value("t", "") != "progress") return false;
    const std::uint64_t count = total_in(item, "events") + total_in(item, "messages");
    progress.add(count - std::exchange(shown, count));
    return true;
  };
  // The node bounds each step, so the whole needs no timeout.
  const auto items = (*client)->ask(arguments.transfer, std::chrono::hours{24 * 365}, take_progress);
  progress.end();
  const Exit left = (*client)->leave(report);
  if (!items) return report.error(items.error());
  return left == Exit::done ? report_transfer(*items, *format, arguments.command != "queue", report) : left;
}

}  // namespace boato
