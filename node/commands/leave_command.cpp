// SPDX-License-Identifier: Apache-2.0
// `boato leave`: retires the local node.
#include "node/cli/client.hpp"
#include "node/commands/commands.hpp"
#include "node/util/text.hpp"

#include <chrono>
#include <csignal>

namespace boato {
namespace {

// The node needs this long to drain after the handover.
constexpr Duration leave_drain_within = std::chrono::seconds{30};

void report_handover(const Json& topic, Report& report) {
  const std::string name = printable(topic.value("topic", ""));
  const auto replicas = topic.value("replicas", 0U), before = topic.value("replicas_before", 0U);
  if (replicas >= before) return report.say("handed over " + name);
  report.say("warning: " + name + " now has " + std::to_string(replicas) + " of its " +
             std::to_string(before) + " replicas; it grows again when nodes join");
}

}  // namespace

Exit run_leave(const Arguments& arguments, const Config& config, Report& report) {
  Signals signals{SIGINT, SIGTERM};
  const auto client = Client::open(config, false, signals);
  if (!client) return report.error(client.error());
  if ((*client)->is_guest())
    return report.error(Error{Errc::unreachable, "no node is running here, so none can leave"});
  const Json request{{"do", "leave"},
                     {"within_us", static_cast<std::uint64_t>(arguments.topic.within.count())}};
  const auto items = (*client)->ask(request, arguments.topic.within + leave_drain_within);
  if (!items) return report.error(items.error());
  static_cast<void>(
      (*client)->wait(std::chrono::steady_clock::now() + leave_drain_within));  // until the node ends
  const Json& left = items->front();
  if (report.json()) report.out.line(to_line(left));
  for (const Json& topic : report.json() ? Json::array() : left.value("topics", Json::array()))
    report_handover(topic, report);
  report.out.flush();
  const auto unsent = left.value("unsent", std::uint64_t{0});
  if (unsent == 0) return Exit::done;
  return report.error(Exit::lost, Errc::timeout,
                      std::to_string(unsent) + " accepted events were not acknowledged by any other peer");
}

}  // namespace boato
