// SPDX-License-Identifier: Apache-2.0
#include "node/cli/ask.hpp"
#include "node/cli/client.hpp"
#include "node/cli/payload_source.hpp"
#include "node/cli/publish_window.hpp"
#include "node/commands/commands.hpp"
#include "node/format/item_json.hpp"
#include "node/format/progress.hpp"
#include "node/util/start_text.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <random>

namespace boato {
namespace {

// One run of `boato pub`.
class Publisher {
 public:
  static constexpr std::size_t unsent_max = std::size_t{1} << 20;
  static constexpr std::size_t part_bytes = std::size_t{384}
                                            << 10;  // base64 and the rest stay below 1 MiB a line

  Publisher(const PubArguments& pub, Client& client, Report& report)
      : pub_{pub}, client_{client}, report_{report}, progress_{report, "published"} {
    // Frames have no room for the details of a receipt.
    if (pub.lines && pub.queue.is_null() && pub.producer.empty() && !report.json() && client.use_frames())
      framed_ = to_line(fields());
  }

  void publish(std::string_view payload);
  void refuse(const Error& error, Json item = {});
  void on_answer(const Reply& answer);
  void on_time(ClientTime now);  // gives up what waited too long
  [[nodiscard]] bool has_room() const { return window_.has_room() && client_.unsent() < unsent_max; }
  [[nodiscard]] bool idle() { return window_.oldest() == nullptr; }
  [[nodiscard]] bool stopped() const {
    return stopped_;
  }  // an answer says that no further event would get through
  [[nodiscard]] ClientTime next_deadline() {
    return idle() ? ClientTime::max() : window_.oldest()->sent + pub_.within;
  }
  [[nodiscard]] Exit exit() const { return exit_; }
  void give_up();  // nothing more will be heard
  // The client has a new connection.
  void resume() {
    if (!framed_.empty() && !client_.use_frames()) framed_.clear();
  }
  void end() { progress_.end(); }

 private:
  [[nodiscard]] Json fields() const;
  void on_run(std::string_view frame);
  void on_receipt(const std::optional<EventId>& event, bool only_accepted);
  void send(std::int64_t id, std::string_view payload);
  void unknown(const std::optional<EventId>& accepted, const std::optional<Error>& cause = {});
  void worsen(Exit exit) {
    if (exit_ == Exit::done) exit_ = exit;
  }

  const PubArguments& pub_;
  Client& client_;
  Report& report_;
  Progress progress_;
  PublishWindow window_{pub_.within};
  std::string framed_;  // the request of all frames; empty: the node gets lines
  std::uint64_t sequence_ = static_cast<std::uint64_t>(pub_.sequence);
  std::optional<Error> obstacle_;  // why the node has had no receipt lately
  Exit exit_ = Exit::done;
  bool stopped_ = false;
};

void Publisher::publish(std::string_view payload) {
  const std::int64_t id = client_.next_id();
  window_.add(id, std::chrono::steady_clock::now());
  if (framed_.empty() || payload.size() > part_bytes) return send(id, payload);
  client_.send_in_frame(id, framed_, payload);
}

Json Publisher::fields() const {
  Json request = Json::object();
  if (pub_.queue.is_null())
    request["topic"] = pub_.topic;
  else
    request.update(pub_.queue);
  if (!pub_.key.empty()) request["key"] = pub_.key;
  if (!pub_.type.empty()) request["type"] = pub_.type;
  if (!pub_.receipt.empty()) request["receipt"] = pub_.receipt;
  if (!pub_.attributes.empty()) request["attrs"] = pub_.attributes;
  if (!pub_.to.empty()) request["to"] = pub_.to;
  if (!pub_.any.empty()) request["any"] = pub_.any;
  if (!pub_.members.empty()) request["members"] = pub_.members;
  if (pub_.copies > 0) request["copies"] = pub_.copies;
  if (pub_.expect) request["expect"] = *pub_.expect;
  if (pub_.keep_from > 0) request["keep_from"] = pub_.keep_from;
  if (pub_.wait_for_slow) request["wait_for_slow"] = true;
  if (pub_.ttl) request["ttl_us"] = pub_.ttl->count();
  return request;
}

void Publisher::send(std::int64_t id, std::string_view payload) {
  while (payload.size() > part_bytes) {
    client_.send(Json{{"id", id},
                      {"do", "pub"},
                      {"more", true},
                      {"payload_b64", to_base64(payload.substr(0, part_bytes))}});
    payload.remove_prefix(part_bytes);
  }
  Json request{{"id", id}, {"do", "pub"}};
  request.update(fields());
  if (!pub_.producer.empty()) request.update(Json{{"producer", pub_.producer}, {"sequence", sequence_++}});
  // Control characters take six letters in JSON, so large texts go as base64 too.
  if (payload.size() <= part_bytes / 4) {
    put_payload(request, payload);
  } else {
    request["payload_b64"] = to_base64(payload);
  }
  client_.send(request);
}

// `item` is the node's answer, if the event got so far.
void Publisher::refuse(const Error& error, Json item) {
  worsen(exit_for(error.code));
  // Another event may be smaller; nothing else would be answered otherwise.
  if (error.code != Errc::too_large && !(client_.reconnects() && error.code == Errc::no_quorum))
    stopped_ = true;
  if (!report_.json()) return static_cast<void>(report_.error(error));
  if (item.is_null()) item = to_json(error, "refused");
  item["t"] = "refused";
  item["topic"] = pub_.topic;
  report_.out.line(to_line(item));
}

void Publisher::on_answer(const Reply& answer) {
  if (!answer.frame.empty()) return on_run(answer.frame);
  PublishWindow::Entry* found = window_.find(answer.id);
  const std::string t = answer.item.is_object() ? answer.item.value("t", "") : "";
  if (answer.id == 0 && t == "error") {  // to nobody: the connection itself
    worsen(report_.error(error_of(answer.item)));
    stopped_ = true;
  }
  if (!found) return;
  if (t == "accepted") found->event = parse_event_id(answer.item.value("id", ""));
  if (t == "accepted" && answer.item.contains("waiting")) obstacle_ = error_of(answer.item["waiting"]);
  if (t == "receipt") obstacle_.reset();
  if (t == "unknown") {
    unknown(found->event, error_of(answer.item));
    stopped_ = stopped_ || !client_.reconnects();
  }
  if (t == "refused" || t == "error") {
    Json item = answer.item;
    if (found->event) item["id"] = to_text(*found->event);
    refuse(error_of(answer.item), std::move(item));
  }
  if (t == "receipt" && report_.json()) report_.out.line(to_line(answer.item));
  if (t == "receipt") {
    on_receipt(found->event, answer.item.value("level", "") == "accepted");
    progress_.add(1);
  }
  if (answer.done) window_.close(*found, std::chrono::steady_clock::now());
}

void Publisher::on_run(std::string_view frame) {
  const auto run = read_run_frame(frame);
  if (!run) return;
  const bool receipts = frame_kind(frame) == FrameKind::receipts;
  const auto now = std::chrono::steady_clock::now();
  for (std::uint64_t i = 0; i < run->count; ++i) {
    PublishWindow::Entry* entry = window_.find(run->id + static_cast<std::int64_t>(i));
    if (!entry) continue;
    entry->event = EventId{run->first.publisher, run->first.incarnation, run->first.seq + i};
    if (!receipts) continue;
    on_receipt(entry->event, run->level == ReceiptLevel::accepted);
    window_.close(*entry, now);
  }
  if (receipts) progress_.add(run->count);
}

void Publisher::on_receipt(const std::optional<EventId>& event, bool only_accepted) {
  if (!only_accepted || (pub_.receipt != "stored" && pub_.copies == 0)) return;
  worsen(Exit::time_over);
  report_.say("event " + (event ? to_text(*event) : "") +
              " is stored only at its publisher: " + printable(pub_.topic) + " has no other members");
}

// `cause` is what the node has said, if anything.
void Publisher::unknown(const std::optional<EventId>& accepted, const std::optional<Error>& cause) {
  const std::string event = accepted ? to_text(*accepted) : "";
  worsen(Exit::time_over);
  const std::string detail = event.empty()
                                 ? "not accepted within " + to_text(pub_.within)
                                 : "no receipt within " + to_text(pub_.within) + "; the outcome is unknown";
  if (report_.json()) {
    Json item = to_json(cause.value_or(Error{Errc::timeout, detail}), "unknown");
    item["id"] = event;
    item["topic"] = pub_.topic;
    return report_.out.line(to_line(item));
  }
  const std::string why = cause ? printable(cause->detail) : detail;
  write_all(STDERR_FILENO, "unknown " + (event.empty() ? std::string{"-"} : event) + " (" + why + ")\n");
}

void Publisher::on_time(ClientTime now) {
  while (!idle() && next_deadline() <= now) {
    unknown(window_.oldest()->event, obstacle_);
    window_.close(*window_.oldest(), now);
  }
}

void Publisher::give_up() { on_time(ClientTime::max()); }

Exit wait_for_subscribers(const PubArguments& pub, Client& client, const Report& report) {
  const auto wanted = pub.wait_subs + (client.is_guest() ? 1U : 0U);  // a guest's own subscription counts too
  const auto ready =
      client.ask(Json{{"do", "topic"}, {"topic", pub.topic}, {"wait_subs", wanted}}, pub.within);
  if (ready) return Exit::done;
  if (ready.error().code != Errc::timeout) return report.error(ready.error());
  return report.error(Error{Errc::timeout, "fewer than " + std::to_string(pub.wait_subs) +
                                               " subscribers to " + printable(pub.topic) + " within " +
                                               to_text(pub.within) + "; nothing was published"});
}

// A guest publishes through a member. To see the subscribers it becomes a member that wants no event.
Exit become_member(const PubArguments& pub, Client& client, const Report& report) {
  const auto until = std::chrono::steady_clock::now() + pub.within;
  const std::int64_t id = client.request(Json{{"do", "sub"}, {"pattern", pub.topic}, {"where", "FALSE"}});
  while (true) {
    while (const auto answer = client.take()) {
      if (answer->id != id) continue;
      if (answer->done) return report.error(error_of(answer->item));
      if (answer->item.value("state", "") == "ready") return Exit::done;
    }
    const Client::Wake wake = client.wait(until);
    if (wake == Client::Wake::answers) continue;
    return report.error(Error{Errc::timeout, "the members of " + printable(pub.topic) +
                                                 " are not known within " + to_text(pub.within) +
                                                 "; nothing was published"});
  }
}

void name_full_replicas(const std::string& topic, Client& client, const Report& report) {
  const auto info = client.ask(Json{{"do", "topic"}, {"topic", topic}}, std::chrono::seconds{1});
  if (!info || info->empty()) return;
  for (const Json& name : info->front().value("full_replicas", Json::array()))
    if (name.is_string())
      report.say("the store of replica " + printable(name.get<std::string>()) +
                 " is full: free disk space, or shorten the retention of " + printable(topic));
}

PayloadSource source_for(const PubArguments& pub, const Report& report) {
  using From = PayloadSource::From;
  if (!pub.lines && pub.data_given && pub.data != "-") return {From::argument, pub.data};
  const bool terminal = ::isatty(STDIN_FILENO) == 1;
  // Attributes may be all there is to say; nobody who gives some wants to be asked for more.
  if (!pub.lines && !pub.data_given && terminal && !pub.attributes.empty()) return {From::argument, ""};
  if (terminal) report.say("reading from the terminal; press Ctrl-D to finish");
  return {pub.lines ? From::lines : From::input, ""};
}

// Reads and publishes until all receipts are in, the time is over, or a signal has come.
Exit publish_all(const PubArguments& pub, Client& client, Signals& signals, Report& report) {
  constexpr auto flush_within = std::chrono::seconds{2};  // after a signal
  Publisher publisher{pub, client, report};
  PayloadSource source = source_for(pub, report);
  const std::chrono::duration<double> pace{pub.rate > 0 ? 1 / pub.rate : 0};
  auto next = std::chrono::steady_clock::now();
  ClientTime stop_at = ClientTime::max();
  Exit stopped_by = Exit::done;
  while (true) {
    while (const auto answer = client.take()) publisher.on_answer(*answer);
    const auto now = std::chrono::steady_clock::now();
    publisher.on_time(now);
    if (now >= stop_at) publisher.give_up();
    if (publisher.stopped()) source.stop();
    report.out.flush();
    if (report.out.reader_gone()) return Exit::done;

    bool hungry = false;  // stdin has to give more
    while (publisher.has_room() && now >= next && !source.ended() && !hungry) {
      if (auto payload = source.next()) {
        if (*payload)
          publisher.publish(**payload);
        else
          publisher.refuse(payload->error());
        if (pub.rate > 0)
          next = std::max(next + std::chrono::duration_cast<ClientTime::duration>(pace),
                          now - std::chrono::seconds{1});
      } else {
        hungry = source.wants_input();
        if (!hungry) source.stop();
      }
    }
    if (source.ended() && publisher.idle()) break;

    ClientTime until = std::min(publisher.next_deadline(), stop_at);
    if (!source.ended() && publisher.has_room() && next > now) until = std::min(until, next);
    switch (client.wait(until, hungry ? STDIN_FILENO : -1)) {
      case Client::Wake::input: source.read_some(); break;
      case Client::Wake::closed:
        publisher.give_up();
        publisher.end();
        // The code for a missing node would say that nothing was sent.
        if (const auto end = client.reconnect(report, source.ended() ? now : ClientTime::max()))
          return *end == Exit::no_node && publisher.exit() == Exit::time_over ? Exit::time_over : *end;
        publisher.resume();
        break;
      case Client::Wake::signal:
        if (const int signal = signals.take(); signal != 0) {
          if (stopped_by != Exit::done) return stopped_by;
          stopped_by = exit_after(signal);
          source.stop();
          stop_at = std::chrono::steady_clock::now() + flush_within;
        }
        break;
      case Client::Wake::answers:
      case Client::Wake::time_over:
      case Client::Wake::reader_gone: break;
    }
  }
  publisher.end();
  if (source.has_cr_line_ends())
    report.say("lines that end in CR alone count as one payload: convert the line ends to LF");
  return stopped_by != Exit::done ? stopped_by : publisher.exit();
}

}  // namespace

Exit run_pub(const Arguments& arguments, const Config& config, Report& report) {
  Signals signals{SIGINT, SIGTERM};
  auto client = Client::open(config, arguments.join_given, signals, arguments.within);
  if (!client) return report.error(client.error());
  PubArguments pub = arguments.pub;
  (*client)->allow_reconnecting(config);
  const bool needs_roster =
      pub.wait_subs > 0 || pub.wait_for_slow || !(pub.to.empty() && pub.any.empty() && pub.members.empty());
  // A run needs only one partition, and without a key it takes a random one. A long run with a key leaves the
  // choice to the peer, which follows added partitions.
  const Partitions partitions = pub.queue.is_null() ? ask_partitions(**client, pub.topic) : Partitions{};
  if (partitions.count > 0 && !(partitions.resolved && pub.lines && !pub.key.empty() && !needs_roster))
    pub.topic = boato::partition(pub.topic,
                                 !pub.key.empty()        ? pub.key
                                 : !pub.producer.empty() ? pub.producer
                                                         : std::to_string(std::random_device{}()),
                                 partitions.count);
  if ((*client)->is_guest() && needs_roster) {
    if (const Exit member = become_member(pub, **client, report); member != Exit::done) {
      static_cast<void>((*client)->leave(report));
      return member;
    }
  }
  if (pub.wait_subs > 0) {
    if (const Exit waited = wait_for_subscribers(pub, **client, report); waited != Exit::done) {
      static_cast<void>((*client)->leave(report));
      return waited;
    }
  }
  const Exit exit = publish_all(pub, **client, signals, report);
  if (exit == Exit::time_over) name_full_replicas(pub.topic, **client, report);
  const Exit left = (*client)->leave(report);
  return exit != Exit::done ? exit : left;
}

}  // namespace boato
