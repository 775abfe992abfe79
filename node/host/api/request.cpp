// SPDX-License-Identifier: Apache-2.0
// The members of Peer that concern request/reply.
#include "node/engine/api/request.hpp"

#include <boato/request.hpp>

#include "node/host/api/peer_impl.hpp"

namespace boato {

Result<std::vector<Event>> Peer::request(std::string_view name, Bytes payload,
                                         const RequestOptions& options) {
  struct Collected {
    std::vector<Event> replies;
    Answer<Result<void>> end;
  };
  const auto collected = std::make_shared<Collected>();
  const auto posted = post_request(*impl_->common, name, payload, options,
                                   [collected](std::optional<Event> reply, std::optional<Result<void>> end) {
                                     if (reply) collected->replies.push_back(std::move(*reply));
                                     if (end) collected->end.give(std::move(*end));
                                   });
  if (!posted) return posted.error();
  if (const auto end = await_answer(collected->end); !end && collected->replies.empty()) return end.error();
  return std::move(collected->replies);
}

Result<void> Peer::request(std::string_view name, Bytes payload, const RequestOptions& options,
                           std::function<void(const Event&)> on_reply,
                           std::function<void(const Result<void>&)> on_end) {
  return start_request(*impl_->common, name, payload, options, std::move(on_reply), std::move(on_end));
}

Result<Subscription> Peer::respond(std::string_view pattern, std::function<void(Request)> handler,
                                   std::string group) {
  return respond(pattern, std::move(handler), std::move(group), {});
}

Result<Subscription> Peer::respond(std::string_view pattern, std::function<void(Request)> handler,
                                   std::string group, std::function<void(const Error&)> on_end) {
  return await_call(*impl_->common, respond_call(*impl_->common, std::string{pattern}, std::move(handler),
                                                 std::move(group), std::move(on_end)));
}

}  // namespace boato
