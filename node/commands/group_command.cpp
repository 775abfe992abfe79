// SPDX-License-Identifier: Apache-2.0
#include "node/cli/ask.hpp"
#include "node/cli/messaging.hpp"
#include "node/commands/commands.hpp"
#include "node/format/event_format.hpp"
#include "node/format/item_json.hpp"
#include "node/util/text.hpp"

#include <signal.h>
#include <unistd.h>

#include <algorithm>

namespace boato {
namespace {

// "ID  NAME  room=4"
std::string member_words(const Json& member) {
  std::string words = member.value("id", "") + "  " + member.value("name", "");
  const Json attributes = member.value("attrs", Json::object());
  for (const auto& [name, value] : attributes.items())
    words += "  " + name + '=' + (value.is_string() ? value.get<std::string>() : to_line(value));
  return printable(words);
}

// One run of `boato group join` or `boato group receive`.
class GroupReader {
 public:
  GroupReader(const Arguments& arguments, EventFormat format, Client& client, Report& report)
      : arguments_{arguments},
        format_{std::move(format)},
        client_{client},
        report_{report},
        until_{arguments.sub.within ? std::chrono::steady_clock::now() + *arguments.sub.within
                                    : ClientTime::max()} {}

  Exit run(Signals& signals);

 private:
  [[nodiscard]] bool joins() const { return arguments_.group.action == "join"; }
  void ask();
  // Returns the exit code when the command is over.
  std::optional<Exit> on_answer(const Reply& answer);
  void on_status(const Json& item);

  const Arguments& arguments_;
  EventFormat format_;
  Client& client_;
  Report& report_;
  const ClientTime until_;
  std::uint64_t messages_ = 0;
  bool ready_ = false, lost_ = false;
};

void GroupReader::ask() {
  Json request{{"do", "group"}, {"group", arguments_.group.name}, {arguments_.group.action, true}};
  // The node ends a `receive`, so that no message is taken after this command has given up.
  if (!joins() && arguments_.sub.within)
    request["within_us"] =
        std::max(std::chrono::ceil<Duration>(until_ - std::chrono::steady_clock::now()), Duration{0}).count();
  client_.request(std::move(request));
}

void GroupReader::on_status(const Json& item) {
  const std::string state = item.value("state", "");
  if (state == "ready" && !std::exchange(ready_, true))
    announce_ready(arguments_.sub, "ready group=" + arguments_.group.name);
  if (report_.json()) return;
  const std::string text =
      state + ' ' + printable(item.value("detail", item.value("peer_name", item.value("peer", ""))));
  for (const Json& member : item.value("members", Json::array()))
    report_.detail("member " + member_words(member));
  if (state == "ready" || state == "live" || state == "closed" || state.starts_with("member_"))
    report_.detail(text);
  else
    report_.say(text);
}

std::optional<Exit> GroupReader::on_answer(const Reply& answer) {
  const Json& item = answer.item;
  const std::string t = item.is_object() ? item.value("t", "") : "";
  if (t == "error" && !joins() && error_of(item).code == Errc::timeout)
    return exit_at_time_limit(arguments_.sub, messages_, "messages", report_);
  if (t == "error") return report_.error(error_of(item));
  if (report_.json() && !t.empty()) report_.out.line(to_line(item));
  if (t == "status") on_status(item);
  if (t == "gap") {
    lost_ |= item.value("reason", "") == "lost" && item.value("reliability", "") != "unreliable";
    if (!report_.json())
      report_.say((item.contains("between_us") ? "an unknown number of"
                                               : std::to_string(item.value("count", std::uint64_t{0}))) +
                  " messages will not come (" + item.value("reason", "") + ")");
  }
  if (t == "event" && !report_.json()) {
    std::string text;
    format_.print(item, text);
    report_.out.write(::isatty(STDOUT_FILENO) == 1 ? printable(text, Lines::keep) : text);
  }
  if (t == "event" && ++messages_ == arguments_.sub.count) return Exit::done;
  if (!answer.done) return std::nullopt;
  if (!joins()) return ask(), std::nullopt;
  if (arguments_.sub.count == 0) return Exit::done;
  return report_.error(Error{Errc::timeout, "the membership ended after " + std::to_string(messages_) +
                                                " of " + std::to_string(arguments_.sub.count) + " messages"});
}

Exit GroupReader::run(Signals& signals) {
  const WallTime began = std::chrono::floor<Duration>(std::chrono::system_clock::now());
  const auto resume = [&] {
    on_answer({.item = outage_gap(group_topic(arguments_.group.name), began)});
    ask();
  };
  ask();
  std::optional<Exit> end;
  while (!end) {
    for (auto answer = client_.take(); answer && !end; answer = client_.take()) end = on_answer(*answer);
    report_.out.flush();
    if (!end && report_.out.reader_gone()) end = Exit::done;
    if (!end && joins() && std::chrono::steady_clock::now() >= until_)
      end = exit_at_time_limit(arguments_.sub, messages_, "messages", report_);
    if (!end) end = wait_or_end(client_, signals, report_, joins() ? until_ : ClientTime::max(), resume);
  }
  if (*end != Exit::done || !lost_) return *end;
  return report_.error(Exit::lost, Errc::closed,
                       "messages of the group were lost; see the gaps reported above");
}

Exit read_group(const Arguments& arguments, const Config& config, Report& report) {
  auto format = EventFormat::parse(arguments.sub.format);
  if (!format) return report.error(format.error());
  Signals signals{SIGINT, SIGTERM};
  auto client = Client::open(config, arguments.join_given, signals, arguments.within);
  if (!client) return report.error(client.error());
  if (arguments.group.action == "join") (*client)->allow_reconnecting(config);
  return GroupReader{arguments, std::move(*format), **client, report}.run(signals);
}

}  // namespace

Exit run_group(const Arguments& arguments, const Config& config, Report& report) {
  const GroupArguments& group = arguments.group;
  if (group.action == "send") return run_pub(arguments, config, report);
  if (group.action == "join" || group.action == "receive") return read_group(arguments, config, report);
  Json request{{"do", "group"}, {"group", group.name}, {group.action, true}};
  if (group.action == "create") {
    request["contract"] = group.contract;
    request["hidden"] = group.hidden;
  }
  const Asked asked = ask_once(arguments, config, report, request, std::chrono::seconds{30});
  if (asked.failed) return *asked.failed;
  // Scripts read one id from each line.
  const bool shows_names = report.verbose() || ::isatty(STDOUT_FILENO) == 1;
  for (const Json& item : asked.items) {
    if (report.json())
      report.out.line(to_line(item));
    else if (group.action == "members")
      report.out.line(shows_names ? member_words(item) : item.value("id", ""));
  }
  return Exit::done;
}

}  // namespace boato
