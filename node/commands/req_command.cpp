// SPDX-License-Identifier: Apache-2.0
#include <boato/request.hpp>

#include "node/cli/messaging.hpp"
#include "node/cli/payload_source.hpp"
#include "node/commands/commands.hpp"
#include "node/format/item_json.hpp"
#include "node/util/text.hpp"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <variant>

namespace boato {
namespace {

Result<std::string> request_payload(const PubArguments& pub, const Report& report) {
  if (pub.data_given && pub.data != "-") return pub.data;
  if (::isatty(STDIN_FILENO) == 1) report.say("reading from the terminal; press Ctrl-D to finish");
  PayloadSource source{PayloadSource::From::input, ""};
  while (true) {
    if (auto payload = source.next()) return std::move(*payload);
    if (!source.wants_input()) return std::string{};
    pollfd input{STDIN_FILENO, POLLIN, 0};
    ::poll(&input, 1, -1);
    source.read_some();
  }
}

Json req_request(const Arguments& arguments) {
  const RequestArguments& req = arguments.request;
  Json request{{"do", "req"},
               {"topic", req.name},
               {"key", arguments.pub.key},
               {"type", arguments.pub.type},
               {"attrs", arguments.pub.attributes},
               {"within_us", req.within.count()}};
  if (req.replies == RequestOptions::all)
    request["all"] = true;
  else
    request["replies"] = req.replies;
  return request;
}

void print_reply(const Json& item, Report& report) {
  if (report.json()) return report.out.line(to_line(item));
  std::string text = payload_in(item);
  if (!text.ends_with('\n')) text += '\n';
  report.out.write(::isatty(STDOUT_FILENO) == 1 ? printable(text, Lines::keep) : text);
}

// Returns an error if the node has turned this client away, and so has not sent the request.
std::variant<Exit, Error> await_replies(const Arguments& arguments, Client& client, Signals& signals,
                                        Report& report) {
  constexpr auto node_slack = std::chrono::seconds{10};  // the node ends the request in time, unless it hangs
  const ClientTime until = std::chrono::steady_clock::now() + arguments.request.within + node_slack;
  while (std::chrono::steady_clock::now() < until) {
    while (const auto answer = client.take()) {
      const std::string t = answer->item.is_object() ? answer->item.value("t", "") : "";
      if (t == "event") print_reply(answer->item, report);
      report.out.flush();
      if (t == "error" && error_of(answer->item).code == Errc::would_block) return error_of(answer->item);
      if (t == "error") return report.error(error_of(answer->item));
      if (answer->done) return Exit::done;
    }
    if (client.wait(ClientTime{}) == Client::Wake::closed && client.unsent() > 0)
      return Error{Errc::closed, "the node has closed the connection"};
    if (const auto end = wait_or_end(client, signals, report, until)) return *end;
  }
  return report.error(Error{Errc::timeout, "the node did not answer in time"});
}

}  // namespace

Exit run_req(const Arguments& arguments, const Config& config, Report& report) {
  const auto payload = request_payload(arguments.pub, report);
  if (!payload) return report.error(payload.error());
  Signals signals{SIGINT, SIGTERM};
  const ClientTime connect_by =
      std::chrono::steady_clock::now() + std::max<Duration>(arguments.request.within, Client::join_within);
  for (int pause_ms = 10;; pause_ms = std::min(2 * pause_ms, 500)) {
    auto client = Client::open(config, arguments.join_given, signals, arguments.within);
    if (!client) return report.error(client.error());
    request_with_payload(**client, req_request(arguments), *payload);
    const auto outcome = await_replies(arguments, **client, signals, report);
    if (const Exit* exit = std::get_if<Exit>(&outcome)) return *exit;
    if (std::chrono::steady_clock::now() >= connect_by) return report.error(std::get<Error>(outcome));
    pollfd signalled{signals.fd(), POLLIN, 0};
    if (::poll(&signalled, 1, pause_ms) > 0) return exit_after(signals.take());
  }
}

}  // namespace boato
