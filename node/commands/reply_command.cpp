// SPDX-License-Identifier: Apache-2.0
#include "node/cli/job_pool.hpp"
#include "node/cli/messaging.hpp"
#include "node/commands/commands.hpp"
#include "node/format/item_json.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <deque>
#include <set>

namespace boato {
namespace {

// One run of `boato reply`.
class Replier {
 public:
  Replier(const Arguments& arguments, JobPool& jobs, Client& client, Report& report)
      : arguments_{arguments}, jobs_{jobs}, client_{client}, report_{report} {}

  Exit run(Signals& signals);

 private:
  struct Waiting {
    Json request;
    ClientTime until;
  };

  // Returns the exit code if the responder was refused.
  std::optional<Exit> on_answer(Reply answer);
  void respond();
  void start_jobs();
  void answer(std::int64_t request, const Result<std::string>& output);
  [[nodiscard]] bool at_count(std::uint64_t requests) const {
    return arguments_.sub.count > 0 && requests >= arguments_.sub.count;
  }

  const Arguments& arguments_;
  JobPool& jobs_;
  Client& client_;
  Report& report_;
  std::int64_t responder_ = 0;
  std::deque<Waiting> waiting_;
  std::set<std::int64_t> unconfirmed_;  // replies that the node has not taken yet
  std::uint64_t started_ = 0, answered_ = 0;
  // A job's id is this plus its request's number, which starts again with each connection.
  std::int64_t job_base_ = 0;
  bool announced_ = false;
};

std::optional<Exit> Replier::on_answer(Reply answer) {
  const std::string t = answer.item.is_object() ? answer.item.value("t", "") : "";
  if (unconfirmed_.erase(answer.id) > 0) {
    if (t == "error") report_.say(error_of(answer.item).detail);
    return std::nullopt;
  }
  if (t == "error") return report_.error(error_of(answer.item));
  if (report_.json() && !t.empty()) report_.out.line(to_line(answer.item));
  if (t == "status" && !std::exchange(announced_, true))
    announce_ready(arguments_.sub, "ready pattern=" + arguments_.request.name);
  if (t == "request") {
    const Duration within = bounded(Duration{answer.item.value("within_us", Duration::rep{0})});
    waiting_.push_back({std::move(answer.item), std::chrono::steady_clock::now() + within});
  }
  return std::nullopt;
}

void Replier::start_jobs() {
  for (; !waiting_.empty() && jobs_.size() < arguments_.request.jobs; waiting_.pop_front()) {
    const Json& request = waiting_.front().request;
    const auto number = request.value("request", std::int64_t{0});
    if (at_count(started_) || std::chrono::steady_clock::now() >= waiting_.front().until) {
      unconfirmed_.insert(client_.request(Json{{"do", "reply"}, {"request", number}, {"decline", true}}));
      continue;
    }
    if (at_count(++started_)) client_.request(Json{{"do", "unsub"}, {"sub", responder_}});
    const auto started =
        jobs_.start(job_base_ + number, payload_in(request),
                    {"REQUEST_TOPIC=" + request.value("topic", ""), "REQUEST_ID=" + request.value("id", ""),
                     "REQUEST_KEY=" + request.value("key", "")});
    if (!started) answer(number, started.error());
  }
}

void Replier::answer(std::int64_t request, const Result<std::string>& output) {
  ++answered_;
  Json reply{{"do", "reply"}, {"request", request}};
  if (output) {
    unconfirmed_.insert(request_with_payload(client_, std::move(reply), *output));
    return;
  }
  report_.say(output.error().detail);
  reply["fail"] = printable(output.error().detail);
  unconfirmed_.insert(client_.request(std::move(reply)));
}

// The requests of an earlier connection have gone to other responders.
void Replier::respond() {
  job_base_ += std::int64_t{1} << 40;
  started_ = answered_;
  waiting_.clear();
  unconfirmed_.clear();
  responder_ = client_.request(
      Json{{"do", "respond"}, {"pattern", arguments_.request.name}, {"group", arguments_.request.group}});
}

Exit Replier::run(Signals& signals) {
  const SubArguments& limits = arguments_.sub;
  const ClientTime until =
      limits.within ? std::chrono::steady_clock::now() + *limits.within : ClientTime::max();
  respond();
  while (true) {
    while (auto reply = client_.take())
      if (const auto end = on_answer(std::move(*reply))) return *end;
    for (const JobPool::Finished& job : jobs_.collect())
      if (job.id > job_base_) answer(job.id - job_base_, job.output);
    start_jobs();
    report_.out.flush();
    if (at_count(answered_) && unconfirmed_.empty()) return client_.leave(report_, std::chrono::seconds{30});
    if (std::chrono::steady_clock::now() >= until)
      return exit_at_time_limit(limits, answered_, "requests", report_);
    if (const auto end = wait_or_end(
            client_, signals, report_, until, [this] { respond(); }, jobs_.fd()))
      return *end;
  }
}

}  // namespace

Exit run_reply(const Arguments& arguments, const Config& config, Report& report) {
  ::signal(SIGCHLD, SIG_DFL);  // a parent that ignores it would hide the programs' exit codes
  if (arguments.sub.ready_fd > STDERR_FILENO) ::fcntl(arguments.sub.ready_fd, F_SETFD, FD_CLOEXEC);
  Signals signals{SIGINT, SIGTERM, SIGCHLD};
  JobPool jobs{arguments.request.command};
  if (const auto found = jobs.check_command(); !found) return report.error(found.error());
  auto client = Client::open(config, arguments.join_given, signals, arguments.within);
  if (!client) return report.error(client.error());
  (*client)->allow_reconnecting(config);
  return Replier{arguments, jobs, **client, report}.run(signals);
}

}  // namespace boato
