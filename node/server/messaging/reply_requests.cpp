// SPDX-License-Identifier: Apache-2.0
#include "node/server/messaging/reply_requests.hpp"

#include "node/format/item_json.hpp"
#include "node/server/base/request_fields.hpp"
#include "node/util/text.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace boato {

void ReplyRequests::on_payload(std::int64_t id, const Json& request, const Result<std::string>& payload) {
  const bool replies = text_in(request, "do") == "reply";
  const Result<void> result = replies   ? reply(request, payload)
                              : payload ? ask(id, request, *payload)
                                        : payload.error();
  if (!result)
    send_(id, to_json(result.error(), "error"), true);
  else if (replies)
    send_(id, {}, true);
}

Result<void> ReplyRequests::ask(std::int64_t id, const Json& request, const std::string& payload) {
  const auto attributes = attributes_from(request.value("attrs", Json::object()));
  if (!attributes) return attributes.error();
  const std::string key = text_in(request, "key"), type = text_in(request, "type");
  RequestOptions options;
  options.publish.attributes = attributes->list;
  options.publish.key = key;
  options.publish.content_type = type;
  if (request.contains("replies")) options.replies = number_in(request, "replies");
  if (flag_in(request, "all")) options.replies = RequestOptions::all;
  if (request.contains("within_us"))
    options.within = Duration{static_cast<Duration::rep>(number_in(request, "within_us"))};
  return hub_.peer().request(
      text_in(request, "topic"), bytes(payload), options,
      [send = send_, id](const Event& reply) { send(id, to_json(reply), false); },
      [send = send_, id](const Result<void>& end) {
        send(id, end ? Json{} : to_json(end.error(), "error"), true);
      });
}

void ReplyRequests::on_respond(std::int64_t id, const Json& request) {
  if (responders_.contains(id))
    return send_(id, to_json(Error{Errc::conflict, "a responder with this id already exists"}, "error"),
                 true);
  Status ready;
  ready.kind = Status::Kind::ready;
  ready.topic = text_in(request, "pattern");
  auto responder = hub_.peer().respond(
      ready.topic, [this, id](Request incoming) { pass_on(id, std::move(incoming)); },
      text_in(request, "group"), [this, id](const Error& why) { send_(id, to_json(why, "error"), true); });
  if (!responder) return send_(id, to_json(responder.error(), "error"), true);
  responders_.emplace(id, std::move(*responder));
  send_(id, to_json(ready), false);
}

void ReplyRequests::pass_on(std::int64_t id, Request request) {
  Json item = to_json(request.event());
  item["t"] = "request";
  const auto left = request.deadline() - std::chrono::steady_clock::now();
  item["within_us"] = std::max(std::chrono::duration_cast<Duration>(left), Duration{0}).count();
  {
    const std::lock_guard lock{mutex_};
    item["request"] = ++last_number_;
    open_.emplace(last_number_, std::move(request));
  }
  send_(id, item, false);
}

Result<void> ReplyRequests::reply(const Json& request, const Result<std::string>& payload) {
  std::unique_lock lock{mutex_};
  auto open = open_.extract(number_in(request, "request"));
  lock.unlock();
  if (!payload && !open) return payload.error();
  if (!open) return Error{Errc::no_such, "this client has no open request with that number"};
  if (flag_in(request, "decline")) return {};
  if (request.contains("fail")) return open.mapped().fail(text_in(request, "fail"));
  auto replied = payload ? open.mapped().reply(bytes(*payload)) : payload.error();
  if (!replied) static_cast<void>(open.mapped().fail(replied.error().detail));
  return replied;
}

bool ReplyRequests::cancel(std::int64_t id) {
  if (responders_.erase(id) == 0) return false;
  send_(id, {}, true);
  return true;
}

}  // namespace boato
