// SPDX-License-Identifier: Apache-2.0
#include "node/commands/queue_consumer.hpp"

#include "node/format/item_json.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <unistd.h>

namespace boato {
namespace {

constexpr Duration first_probe = std::chrono::milliseconds{10},
                   probe_interval_max = std::chrono::milliseconds{500};
constexpr Duration settle_within = std::chrono::seconds{10};
// A shorter timeout still lets a message arrive that was waiting already.
constexpr Duration take_grace = std::chrono::seconds{1};

bool may_deliver(const Json& info) { return info.value("waiting", 0) > 0 || info.contains("coming"); }

}  // namespace

std::int64_t QueueConsumer::request(const char* action, Json fields) {
  fields["do"] = "queue";
  fields["queue"] = queue_.name;
  fields["action"] = action;
  return client_.request(std::move(fields));
}

void QueueConsumer::on_message(const Json& item) {
  if (end_ || complete()) return unwanted_.push_back(item.value("lease", ""));
  ++messages_;
  printed_.push_back(item.value("lease", ""));
  if (report_.json()) return report_.out.line(to_line(item));
  std::string text;
  format_.print(item, text);
  report_.out.write(::isatty(STDOUT_FILENO) == 1 ? printable(text, Lines::keep) : text);
}

void QueueConsumer::on_answer(const Reply& answer) {
  const std::string t = answer.item.is_object() ? answer.item.value("t", "") : "";
  if (const auto probe = probes_.extract(answer.id)) {
    const auto held = held_.find(probe.mapped());
    if (held == held_.end()) return;
    if (t == "error" && error_of(answer.item).code == Errc::fenced)
      held_.erase(held);
    else
      held->second.probe_at = std::chrono::steady_clock::now() + held->second.interval;
    return;
  }
  if (answer.id == take_)
    taking_ = !answer.done;
  else if (answer.id == poll_)
    until_ = std::chrono::steady_clock::now() +
             (t == "queue" && may_deliver(answer.item) ? take_grace : take_grace / 20);
  else if (answer.id != 0)
    --settling_;
  if (t == "event") on_message(answer.item);
  if (t == "error" && answer.id != poll_) {
    const Exit failed = report_.error(error_of(answer.item));
    // A message whose lease had ended comes again. That is no reason to stop watching.
    if (error_of(answer.item).code == Errc::fenced && answer.id != take_)
      unsettled_ = failed;
    else if (end_.value_or(Exit::done) == Exit::done)
      end_ = failed;
  }
  if (t != "status") return;
  const std::string state = answer.item.value("state", "");
  if (state != "ready")
    report_.say(printable(queue_.name + ": " + state + (answer.item.contains("detail") ? ", " : "") +
                          answer.item.value("detail", "")));
  else if (queue_.ready)
    write_all(STDERR_FILENO, "ready queues=1\n");
}

// Only what has reached stdout is acknowledged.
void QueueConsumer::settle_printed() {
  report_.out.flush();
  if (report_.out.reader_gone()) {
    end_ = end_.value_or(Exit::done);
    unwanted_.insert(unwanted_.end(), printed_.begin(), printed_.end());
  } else if (!queue_.ack && queue_.action == "watch") {
    for (const std::string& lease : printed_)
      held_[lease] = {std::chrono::steady_clock::now() + first_probe, first_probe};
  } else if (!printed_.empty()) {
    request(queue_.ack ? "ack" : "detach", {{"leases", printed_}});
    ++settling_;
  }
  if (!unwanted_.empty()) {
    request("release", {{"leases", unwanted_}});
    ++settling_;
  }
  printed_.clear();
  unwanted_.clear();
}

// An extension by no time changes nothing, but fails if the lease has ended.
ClientTime QueueConsumer::probe_held(ClientTime now) {
  ClientTime next = ClientTime::max();
  for (auto& [lease, held] : held_) {
    if (held.probe_at <= now) {
      probes_[request("extend", {{"leases", Json::array({lease})}, {"duration_us", 0}})] = lease;
      held = {ClientTime::max(), std::min(2 * held.interval, probe_interval_max)};
    }
    next = std::min(next, held.probe_at);
  }
  return next;
}

void QueueConsumer::on_time_over() {
  // The answer also tells an unknown queue from an empty one.
  if (queue_.count > 0 && queue_.within <= take_grace && poll_ == -1) {
    poll_ = request("info", Json::object());
    until_ = std::chrono::steady_clock::now() + settle_within;
    return;
  }
  if (queue_.count == 0)
    end_ = Exit::done;
  else
    end_ = report_.error(Exit::time_over, Errc::timeout,
                         "timed out after " + std::to_string(messages_) + " of " +
                             std::to_string(queue_.count) + " messages of " + printable(queue_.name));
}

// The unsettled messages of the old connection come again.
void QueueConsumer::reconnect() {
  end_ = client_.reconnect(report_, until_);
  if (end_) return;
  held_.clear();
  probes_.clear();
  settling_ = 0;
  take_ = request("take",
                  {{"at_once", queue_.at_once}, {"count", queue_.count == 0 ? 0 : queue_.count - messages_}});
}

void QueueConsumer::take_messages() {
  while (true) {
    while (const auto answer = client_.take()) on_answer(*answer);
    settle_printed();
    if (end_ || complete()) return;
    const ClientTime now = std::chrono::steady_clock::now();
    if (now >= until_) {
      on_time_over();
      continue;
    }
    const Client::Wake wake = client_.wait(std::min(until_, probe_held(now)), -1, true);
    if (wake == Client::Wake::reader_gone) end_ = Exit::done;
    if (wake == Client::Wake::closed) reconnect();
    if (wake == Client::Wake::signal)
      if (const int signal = signals_.take(); signal != 0) end_ = exit_after(signal);
  }
}

// Waits until the printed messages are settled, and gives back those that were on their way.
void QueueConsumer::finish() {
  end_ = end_.value_or(Exit::done);
  // The answer does not matter: the request may have ended by itself meanwhile.
  if (taking_) probes_[request("cancel", {{"take", take_}})];
  for (const auto& [lease, held] : held_)
    probes_[request("nack", {{"leases", Json::array({lease})}})] = lease;
  const ClientTime until = std::chrono::steady_clock::now() + settle_within;
  while (settling_ > 0 || !probes_.empty()) {
    const Client::Wake wake = client_.wait(until);
    while (const auto answer = client_.take()) on_answer(*answer);
    settle_printed();
    if (wake == Client::Wake::answers || (wake == Client::Wake::signal && signals_.take() == 0)) continue;
    if (end_ == Exit::done && (settling_ > 0 || !probes_.empty()))
      end_ = report_.error(Exit::time_over, Errc::timeout,
                           "the queue has not confirmed the last messages: they may come again");
    return;
  }
}

Exit QueueConsumer::run() {
  if (queue_.within) until_ = std::chrono::steady_clock::now() + *queue_.within;
  take_ = request("take", {{"at_once", queue_.at_once}, {"count", queue_.count}});
  take_messages();
  finish();
  const Exit exit = end_.value_or(Exit::done);
  return exit == Exit::done ? unsettled_ : exit;
}

}  // namespace boato
