// SPDX-License-Identifier: Apache-2.0
// Requests and responders.
#include "node/engine/api/request.hpp"
#include "node/wasm/calls/instance.hpp"

namespace boato::wasm {

// The result is the list of replies. A count of 0 asks for all.
BOATO_EXPORT(request) void send_request(Call call) {
  Arguments in;
  const std::string name = in.text();
  RequestOptions options;
  const Bytes payload = in.message(options.publish);
  const std::size_t count = in.size();
  options.replies = count == 0 ? RequestOptions::all : count;
  options.within = in.seconds();
  const auto replies = std::make_shared<std::vector<Event>>();
  const auto on_progress = [call, replies](std::optional<Event> reply, std::optional<Result<void>> end) {
    if (reply) replies->push_back(std::move(*reply));
    if (!end) return;
    if (!*end && replies->empty()) return fail(call, end->error());
    answer(call, Result<std::vector<Event>>{std::move(*replies)});
  };
  if (const auto posted = post_request(peer(), name, payload, options, on_progress); !posted)
    fail(call, posted.error());
}

BOATO_EXPORT(respond) void respond(Call call) {
  Arguments in;
  std::string pattern = in.text();
  const auto inbox = std::make_shared<RequestInbox>();
  const auto on_request = [call, inbox](Request request) {
    inbox->add(std::move(request));
    js::has_items(call);
  };
  const auto on_end = [call, inbox](const Error& why) {
    inbox->end = why;
    js::has_items(call);
  };
  post_call<Subscription>(peer(), respond_call(peer(), std::move(pattern), on_request, in.text(), on_end),
                          [call, inbox](const std::shared_ptr<Result<Subscription>>& made) {
                            if (!*made) return fail(call, made->error());
                            hand_out(call, Responder{std::move(**made), inbox});
                          });
}

// The result is the handle and the event of a request, or false.
BOATO_EXPORT(responderTake) void responder_take(Call call) {
  RequestInbox& inbox = *object<Responder>(Arguments{}.handle()).inbox;
  if (std::optional<Request> request = inbox.take()) {
    push_record(std::uint64_t{call}, request->event());
    instance().objects.emplace(call, std::move(*request));
  } else if (inbox.end) {
    return fail(call, *inbox.end);
  } else {
    js::push_flag(false);
  }
  js::complete(call, true);
}

BOATO_EXPORT(requestReply) void request_reply(Call call) {
  Arguments in;
  auto& request = object<Request>(in.handle());
  answer(call, request.reply(bytes(in.view())));
}

BOATO_EXPORT(requestFail) void request_fail(Call call) {
  Arguments in;
  auto& request = object<Request>(in.handle());
  answer(call, request.fail(in.view()));
}

}  // namespace boato::wasm
