// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/programs/request_client.hpp"

#include "node/engine/api/request.hpp"

namespace boato::sim {

Async<> RequestClient::run() {
  const auto respond = [this] {
    const auto echo = [](Request request) { std::ignore = request.reply(request.event().payload()); };
    return respond_call(peer_, "service/+", echo, {}, {});
  };
  if (responds_) responder_ = co_await insist<Subscription>("respond", respond);
  while (stage_.is_working()) {
    co_await ask();
    co_await rest(3);
  }
}

Async<> RequestClient::ask() {
  struct Outcome {
    std::vector<std::string> replies;
    std::optional<Result<void>> end;
  };
  const auto outcome = std::make_shared<Outcome>();
  const bool must_work = stage_.is_calm();
  const std::string question = std::to_string(rng_.next());
  const auto on_reply = [this, outcome](const Event& reply) {
    if (outcome->end) stage_.violation("reply", who() + " gets a reply after the end of its request");
    outcome->replies.emplace_back(reply.text());
  };
  const auto on_end = [this, outcome](const Result<void>& end) {
    if (std::exchange(outcome->end, end)) stage_.violation("reply", "a request of " + who() + " ends twice");
    peer_.waker->wake();
  };
  if (!start_request(peer_, "service/echo", bytes(question), {.within = patience}, on_reply, on_end))
    co_return;
  co_await peer_.engine->calls().until([&] { return outcome->end.has_value(); },
                                       deadline_after(peer_, 2 * patience));
  // A process that was paused has its timers before its callbacks.
  co_await peer_.engine->calls().until([&] { return outcome->end.has_value(); },
                                       deadline_after(peer_, patience));
  if (!outcome->end) co_return stage_.violation("reply", "a request of " + who() + " never ends");
  const Result<void>& end = *outcome->end;
  stage_.count(end ? "replies" : "failed_requests");
  if (outcome->replies != std::vector<std::string>(end ? 1 : 0, question))
    stage_.violation("reply", who() + " gets " + std::to_string(outcome->replies.size()) +
                                  " replies that do not fit its request");
  if (!end && must_work) stage_.violation("resume", who() + " gets no reply: " + end.error().detail);
}

}  // namespace boato::sim
