// SPDX-License-Identifier: Apache-2.0
#include "node/cli/ask.hpp"
#include "node/cli/client.hpp"
#include "node/cli/messaging.hpp"
#include "node/commands/commands.hpp"
#include "node/format/event_format.hpp"
#include "node/format/item_json.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <map>
#include <set>

namespace boato {
namespace {

struct Subscribed {
  std::string pattern;
  bool resolved = false;     // the name may stand for several partitions, so a commit names its topic
  std::uint64_t number = 0;  // of the last event in a total order
  WallTime heard =
      std::chrono::floor<Duration>(std::chrono::system_clock::now());  // the time of the last event
  bool has_events = false;
};
using CommitTarget = std::pair<std::int64_t, std::string>;  // a subscription, and a topic if it needs one

// One run of `boato sub`.
class Printer {
 public:
  Printer(const Arguments& arguments, EventFormat format, Report& report)
      : arguments_{arguments},
        format_{std::move(format)},
        report_{report},
        terminal_{::isatty(STDOUT_FILENO) == 1} {}

  void expect(std::int64_t id, Subscribed subscribed) { patterns_[id] = std::move(subscribed); }
  // Forgets the subscriptions of a connection that has ended, and returns them.
  [[nodiscard]] std::map<std::int64_t, Subscribed> disconnect() {
    ready_.clear();
    live_.clear();
    printed_.clear();
    last_printed_.clear();
    group_printed_.clear();
    return std::exchange(patterns_, {});
  }
  void on_gap(std::int64_t id, const Json& item);
  void on_answer(const Reply& answer);
  [[nodiscard]] bool complete() const {
    return (arguments_.sub.count > 0 && decided() >= arguments_.sub.count) ||
           (arguments_.sub.exit_at_end && live_.size() == patterns_.size());
  }
  // Of durable ones, what was printed since the last call; at the end at least the last of it.
  [[nodiscard]] std::map<CommitTarget, Json> take_printed(bool last);
  // Of consumer groups, how many events were printed since the last call.
  [[nodiscard]] std::map<std::int64_t, std::uint64_t>& group_printed() { return group_printed_; }
  [[nodiscard]] const std::optional<Exit>& failed() const { return failed_; }
  // Why a topic was refused that has never been ready.
  [[nodiscard]] std::optional<std::string> refusal() const {
    return refusals_.empty() ? std::nullopt : std::optional{refusals_.begin()->second};
  }
  [[nodiscard]] bool all_ready() const { return ready_.size() == patterns_.size(); }
  [[nodiscard]] bool lost() const { return lost_; }
  [[nodiscard]] std::uint64_t events() const { return events_; }

 private:
  void on_event(std::int64_t id, const Json& item);
  void on_events(std::string_view frame);
  void count_event(std::int64_t id, std::uint64_t number, std::uint64_t time_us);
  void write(const std::string& text);
  [[nodiscard]] CommitTarget target_of(std::int64_t id, std::string_view topic) const;
  void on_rollback(std::int64_t id, const Json& item);
  [[nodiscard]] std::uint64_t decided() const {
    std::uint64_t events = events_;
    for (const auto& [id, undecided] : undecided_) events -= std::min(events, undecided);
    return events;
  }
  void note(std::int64_t id, const Json& item, const char* upto);
  void on_status(std::int64_t id, const Json& item);
  void on_ready(std::int64_t id);
  void in_words(const std::string& text) const;

  const Arguments& arguments_;
  EventFormat format_;
  Report& report_;
  bool terminal_;
  std::map<std::int64_t, Subscribed> patterns_;
  std::set<std::int64_t> ready_, live_;
  std::set<std::string> ready_topics_;
  std::map<std::string, std::string> refusals_;                            // by topic
  std::map<std::pair<CommitTarget, std::string>, std::uint64_t> printed_;  // by subscription and stream
  std::map<CommitTarget, std::string> last_printed_;
  std::map<std::int64_t, std::uint64_t> group_printed_;
  std::uint64_t events_ = 0;
  std::map<std::int64_t, std::uint64_t> undecided_;  // of them, by subscription; --optimistic
  bool lost_ = false, told_ready_ = false;
  std::optional<Exit> failed_;
};

void Printer::on_answer(const Reply& answer) {
  if (!failed_ && !answer.frame.empty()) return on_events(answer.frame);
  if (failed_ || !answer.item.is_object()) return;
  const std::string t = answer.item.value("t", "");
  if (complete() && t != "error") return;
  if (t == "event") on_event(answer.id, answer.item);
  if (t == "gap") on_gap(answer.id, answer.item);
  if (t == "rollback") on_rollback(answer.id, answer.item);
  if (t == "status") on_status(answer.id, answer.item);
  if (t == "error") failed_ = report_.error(error_of(answer.item));
}

CommitTarget Printer::target_of(std::int64_t id, std::string_view topic) const {
  const auto found = patterns_.find(id);
  return {id, std::string{found != patterns_.end() && found->second.resolved ? topic : ""}};
}

void Printer::note(std::int64_t id, const Json& item, const char* upto) {
  if (arguments_.sub.durable.empty() || !item.contains("publisher")) return;
  const std::string stream =
      item.value("publisher", "") + ':' + std::to_string(item.value("incarnation", std::uint64_t{0}));
  printed_[{target_of(id, item.value("topic", "")), stream}] = item.value(upto, std::uint64_t{0});
}

std::map<CommitTarget, Json> Printer::take_printed(bool last) {
  std::map<CommitTarget, Json> taken;
  if (last)
    for (const auto& [id, event] : last_printed_) taken[id].push_back(event);
  for (const auto& [stream, seq] : std::exchange(printed_, {}))
    taken[stream.first].push_back(last_printed_[stream.first] = stream.second + ':' + std::to_string(seq));
  return taken;
}

void Printer::count_event(std::int64_t id, std::uint64_t number, std::uint64_t time_us) {
  ++events_;
  if (const auto found = patterns_.find(id); found != patterns_.end()) {
    found->second.number = number;
    found->second.heard = WallTime{Duration{static_cast<Duration::rep>(time_us)}};
    found->second.has_events = true;
  }
  if (arguments_.sub.optimistic && number == 0) ++undecided_[id];
  if (!arguments_.sub.group.empty()) ++group_printed_[id];
}

// What strangers publish must not steer the terminal.
void Printer::write(const std::string& text) {
  report_.out.write(terminal_ ? printable(text, Lines::keep) : text);
}

void Printer::on_event(std::int64_t id, const Json& item) {
  count_event(id, item.value("number", std::uint64_t{0}), item.value("time_us", std::uint64_t{0}));
  note(id, item, "seq");
  if (report_.json()) return report_.out.line(to_line(item));
  std::string text;
  format_.print(item, text);
  write(text);
}

void Printer::on_events(std::string_view frame) {
  const auto read = read_events_frame(frame);
  if (!read) {
    failed_ = report_.error(Error{Errc::internal, "the node has sent a malformed frame"});
    return;
  }
  std::string text;
  for (const FramedEvent& event : read->events) {
    if (complete()) break;
    count_event(read->subscription, event.number, event.time_us);
    if (!arguments_.sub.durable.empty())
      printed_[{target_of(read->subscription, event.topic),
                to_text(event.id.publisher) + ':' + std::to_string(event.id.incarnation)}] = event.id.seq;
    format_.print(event, text);
  }
  write(text);
}

void Printer::on_gap(std::int64_t id, const Json& item) {
  note(id, item, "last");
  if (item.value("reason", "") == "lost" && item.value("reliability", "") != "unreliable") lost_ = true;
  if (report_.json()) return report_.out.line(to_line(item));
  std::string text = item.value("topic", "") + ": " + std::to_string(item.value("count", std::uint64_t{0})) +
                     " events will not come (" + item.value("reason", "") + ")";
  if (const auto times = item.value("between_us", std::vector<Duration::rep>{}); times.size() == 2)
    text = item.value("topic", "") + ": an unknown number of events will not come, from " +
           to_text(WallTime{Duration{times[0]}}) + " to " + to_text(WallTime{Duration{times[1]}});
  if (item.contains("cause")) text += " (" + printable(item.value("cause", "")) + ")";
  if (item.contains("publisher")) {
    text += ", " + std::to_string(item.value("first", std::uint64_t{0})) + " to " +
            std::to_string(item.value("last", std::uint64_t{0})) + " of " + item.value("publisher", "");
  }
  report_.say(text);
}

void Printer::on_rollback(std::int64_t id, const Json& item) {
  const std::uint64_t events = item.value("events", std::uint64_t{0});
  events_ -= std::min(events_, events);
  undecided_[id] = 0;
  if (report_.json()) return report_.out.line(to_line(item));
  // In its place among the events: whoever reads them has to know.
  report_.out.write("rollback " + std::to_string(events) + '\n');
}

void Printer::on_status(std::int64_t id, const Json& item) {
  const std::string state = item.value("state", "");
  if (state == "decided") undecided_[id] = item.value("behind", std::uint64_t{0});
  // Of a wildcard, single topics become ready too.
  if (const auto found = patterns_.find(id); state == "ready" && found != patterns_.end()) {
    if (found->second.pattern == item.value("topic", "")) on_ready(id);
  }
  const std::string topic = item.value("topic", "");
  if (state == "ready") {
    ready_topics_.insert(topic);
    refusals_.erase(topic);
  }
  if (state == "topic_refused" && !topic.empty() && !ready_topics_.contains(topic))
    refusals_[topic] = item.value("detail", "");
  if (state == "live" && item.value("behind", std::uint64_t{0}) == 0) live_.insert(id);
  const bool past = arguments_.sub.from != "now" || !arguments_.sub.durable.empty();
  if (past && (state == "topic_refused" || state == "fenced"))
    failed_ = report_.error(Exit::refused, state == "fenced" ? Errc::fenced : Errc::not_allowed,
                            item.value("detail", ""));
  if (arguments_.sub.exit_at_end && state == "no_quorum")
    failed_ = report_.error(Exit::no_node, Errc::no_quorum, item.value("detail", ""));
  if (failed_) return;
  if (report_.json()) return report_.out.line(to_line(item));
  std::string text = item.value("topic", "");
  text += (text.empty() ? "" : ": ") + state;
  if (item.contains("behind"))
    text += ", " + std::to_string(item.value("behind", std::uint64_t{0})) + " events behind";
  if (item.contains("peer")) text += ' ' + item.value("peer", "");
  if (item.contains("peer_name")) text += " (" + item.value("peer_name", "") + ')';
  if (item.contains("detail")) text += ", " + item.value("detail", "");
  // What is as it should be is only said to those who want to hear all.
  if (state == "ready" || state == "live" || state == "decided" || state == "member_joined" ||
      state == "member_left")
    return report_.detail(text);
  report_.say(text);
}

void Printer::on_ready(std::int64_t id) {
  ready_.insert(id);
  if (told_ready_ || ready_.size() < patterns_.size()) return;
  told_ready_ = true;
  const std::string line = "ready topics=" + std::to_string(ready_.size()) + '\n';
  if (arguments_.sub.ready) write_all(STDERR_FILENO, line);
  if (arguments_.sub.ready_fd >= 0) {
    write_all(arguments_.sub.ready_fd, line);
    if (arguments_.sub.ready_fd > STDERR_FILENO) ::close(arguments_.sub.ready_fd);
  }
}

// What is printed is taken: the cursor of a durable subscription moves behind it. At the end the replicas are
// waited for, so that the next one begins exactly there.
void commit_printed(Printer& printer, Client& client, bool last) {
  constexpr Duration within = std::chrono::seconds{6};
  for (auto& [sub, upto] : printer.take_printed(last)) {
    Json request{{"do", "commit"}, {"sub", sub.first}, {"upto", std::move(upto)}, {"wait", last}};
    if (!sub.second.empty()) request["topic"] = sub.second;
    if (last)
      static_cast<void>(client.ask(request, within));
    else
      client.request(std::move(request));
  }
}

Result<void> commit_to_group(Printer& printer, Client& client, bool last) {
  for (auto& [sub, events] : printer.group_printed()) {
    if (events == 0 && !last) continue;
    Json request{{"do", "commit"}, {"sub", sub}, {"events", std::exchange(events, 0)}, {"wait", last}};
    if (!last)
      client.request(std::move(request));
    else if (const auto committed = client.ask(request, std::chrono::seconds{6}); !committed)
      return committed.error();
  }
  return {};
}

// The node answers in order, so a refusal of a subscription precedes the answer to a later request.
void await_refusals(Printer& printer, Client& client) {
  const ClientTime until = std::chrono::steady_clock::now() + std::chrono::seconds{10};
  const std::int64_t last = client.request(Json{{"do", "peers"}});
  while (client.wait(until) == Client::Wake::answers)
    while (const auto answer = client.take()) {
      if (answer->id == last) return;
      if (answer->item.is_object() && answer->item.value("t", "") == "error") printer.on_answer(*answer);
    }
}

// For an older node, it replaces each partitioned name by its partitions.
std::vector<Subscribed> with_partitions(Client& client, const SubArguments& sub) {
  // A lookup would delay the call, and the node cannot cover the time before the call with events or a gap.
  const bool starts_now = sub.from == "now" && sub.durable.empty() && sub.group.empty() && !client.is_guest();
  std::vector<Subscribed> names;
  for (const std::string& pattern : sub.patterns) {
    const Partitions partitions = starts_now && resolves_partitions(client, pattern)
                                      ? Partitions{.resolved = true}
                                      : ask_partitions(client, pattern);
    const std::uint32_t count = partitions.resolved ? 0 : partitions.count;
    if (count == 0) names.push_back({pattern, partitions.resolved});
    for (std::uint32_t i = 0; i < count; ++i) names.push_back({pattern + '/' + std::to_string(i)});
  }
  return names;
}

Json sub_request(const SubArguments& sub, const std::string& pattern, const std::string& from) {
  Json request{{"do", "sub"}, {"pattern", pattern}};
  if (!sub.where.empty()) request["where"] = sub.where;
  if (from != "now") request["from"] = from;
  if (!sub.durable.empty()) request["durable"] = sub.durable;
  if (!sub.group.empty()) request["group"] = sub.group;
  if (sub.show_filtered) request["show_filtered"] = true;
  if (sub.optimistic) request["optimistic"] = true;
  if (!sub.order.empty()) request["order"] = sub.order;
  return request;
}

// Where a subscription continues after an outage of its node. Empty: it may have missed events. Only one log
// on disk keeps its numbers through every restart.
Result<std::string> resume_position(const SubArguments& sub, const Subscribed& subscribed, Client& client) {
  if (!sub.durable.empty() || !sub.group.empty()) return sub.from;
  const auto info = client.ask(Json{{"do", "topic"}, {"topic", subscribed.pattern}}, Client::join_within);
  if (!info && info.error().code == Errc::closed) return info.error();
  if (!info || info->empty() ||
      info->front().value("contract", Json::object()).value("durability", "") != "disk")
    return std::string{};
  if (!subscribed.has_events && (sub.from == "beginning" || parse_count(sub.from))) return sub.from;
  const bool has_number =
      subscribed.number > 0 && !sub.optimistic && sub.order.empty() && !info->front().contains("partitions");
  return has_number ? std::to_string(subscribed.number + 1) : std::string{};
}

void resubscribe(const SubArguments& sub, Printer& printer, Client& client) {
  std::vector<std::pair<Subscribed, Result<std::string>>> all;
  for (const auto& [id, each] : printer.disconnect())
    all.emplace_back(each, resume_position(sub, each, client));
  for (const auto& [each, position] : all) {
    std::string from = position ? *position : "now";  // after an error, the connection has ended again
    if (from.empty()) {
      printer.on_gap(0, outage_gap(each.pattern, each.heard));
      from = sub.from == "last" || sub.exit_at_end ? sub.from : "now";
    }
    printer.expect(client.request(sub_request(sub, each.pattern, from)), each);
  }
}

}  // namespace

Exit run_sub(const Arguments& arguments, const Config& config, Report& report) {
  auto format = EventFormat::parse(arguments.sub.format);
  if (!format) return report.error(format.error());
  if (arguments.sub.ready_fd >= 0 && ::fcntl(arguments.sub.ready_fd, F_GETFD) < 0) {
    return report.error(
        Exit::usage, Errc::bad_config,
        "--ready-fd " + std::to_string(arguments.sub.ready_fd) + " is not an open descriptor");
  }
  Signals signals{SIGINT, SIGTERM};
  auto client = Client::open(config, arguments.join_given, signals, arguments.within);
  if (!client) return report.error(client.error());

  (*client)->allow_reconnecting(config);
  const bool uses_frames = !report.json() && format->prints_frames();
  if (uses_frames) static_cast<void>((*client)->use_frames());
  Printer printer{arguments, std::move(*format), report};
  for (const Subscribed& each : with_partitions(**client, arguments.sub))
    printer.expect((*client)->request(sub_request(arguments.sub, each.pattern, arguments.sub.from)), each);
  const ClientTime until =
      arguments.sub.within ? std::chrono::steady_clock::now() + *arguments.sub.within : ClientTime::max();
  constexpr std::size_t write_at = 65536;
  std::optional<Exit> end;
  while (!end) {
    while (const auto answer = (*client)->take()) {
      printer.on_answer(*answer);
      if (report.out.waiting() >= write_at) report.out.flush();
    }
    report.out.flush();
    if (!report.out.reader_gone()) {
      commit_printed(printer, **client, false);
      static_cast<void>(commit_to_group(printer, **client, false));
    }
    if (printer.failed()) return *printer.failed();
    if (report.out.reader_gone() || printer.complete()) break;
    switch ((*client)->wait(until, -1, true)) {
      case Client::Wake::reader_gone: end = Exit::done; break;
      case Client::Wake::closed:
        end = (*client)->reconnect(report, until);
        if (!end && uses_frames) static_cast<void>((*client)->use_frames());
        if (!end) resubscribe(arguments.sub, printer, **client);
        break;
      case Client::Wake::time_over:
        if (arguments.sub.exit_at_end) {
          end = report.error(Exit::time_over, Errc::timeout, "timed out before the end of the stored events");
          break;
        }
        end = arguments.sub.count == 0
                  ? Exit::done
                  : report.error(Exit::time_over, Errc::timeout,
                                 "timed out after " + std::to_string(printer.events()) + " of " +
                                     std::to_string(arguments.sub.count) + " events");
        break;
      case Client::Wake::signal:
        if (const int signal = signals.take(); signal != 0) end = exit_after(signal);
        break;
      case Client::Wake::answers:
      case Client::Wake::input: break;
    }
  }
  if (end.value_or(Exit::done) == Exit::done) {
    if (!printer.all_ready()) await_refusals(printer, **client);
    end = printer.failed();
    if (!end && printer.refusal())
      end = report.error(Exit::refused, Errc::not_allowed, "a topic was refused: " + *printer.refusal());
  }
  if (!report.out.reader_gone()) commit_printed(printer, **client, true);
  if (!report.out.reader_gone() && end != Exit::no_node)
    if (const auto committed = commit_to_group(printer, **client, true); !committed)
      end = report.error(committed.error());
  static_cast<void>((*client)->leave(report, std::chrono::seconds{2}));
  if (end.value_or(Exit::done) == Exit::done && printer.lost()) {
    return report.error(Exit::lost, Errc::closed,
                        "events of a reliable topic were lost; see the gaps reported above");
  }
  return end.value_or(Exit::done);
}

}  // namespace boato
