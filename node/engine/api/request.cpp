// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/request.hpp"

#include <boato/request.hpp>

#include "node/engine/requests/local_requests.hpp"
#include "node/util/printable.hpp"
#include "node/util/units.hpp"
#include "overlay/base/system_topics.hpp"
#include "overlay/base/text.hpp"
#include "overlay/request/unsigned_event.hpp"
#include "overlay/wire/attributes.hpp"

#include <array>

namespace boato {
namespace {

bool post_answer(const std::shared_ptr<PeerCommon>& peer, const RequestTicket& ticket,
                 wire::RequestOutcome outcome, std::vector<std::byte> body) {
  return peer->waker->post([common = peer.get(), ticket, outcome, answer = std::move(body)] {
    common->engine->requests().answer(ticket, outcome, answer);
  });
}

Result<void> check_request_options(std::string_view name, const RequestOptions& options) {
  if (!is_topic_name(name) || !is_topic_name(request_topic_of(name)))
    return Error{Errc::bad_name, "'" + printable(name) +
                                     "' is not a valid request name: a name has 1 to 16 levels separated by "
                                     "'/', at most 255 bytes (241 in the first level), and no '+' or '#'"};
  if (options.replies == 0) return Error{Errc::bad_config, "a request needs at least one reply"};
  const PublishOptions& publish = options.publish;
  const bool targets = publish.to.kind() != Target::Kind::everyone && publish.to.kind() != Target::Kind::peer;
  if (targets || publish.expect || !publish.producer.name.empty() || publish.on_receipt ||
      publish.copies > 0 || publish.ttl != Duration{0} || publish.receipt != ReceiptLevel::by_contract)
    return Error{
        Errc::not_allowed,
        "a request takes only attributes, a key, a content type and Target::peer from PublishOptions"};
  return {};
}

Result<OutgoingRequest> encode_request(PeerCommon& peer, std::string_view name, Bytes payload,
                                       const RequestOptions& options) {
  if (const auto valid = check_request_options(name, options); !valid) return valid.error();
  if (const auto allowed = peer.rights.check(Right::publish, name); !allowed) return allowed.error();
  if (payload.size() > peer.payload_max)
    return Error{Errc::too_large, "the payload has " + std::to_string(payload.size()) + " bytes, at most " +
                                      std::to_string(peer.payload_max) + " are allowed (limits.payload_max)"};
  const PublishOptions& publish = options.publish;
  constexpr std::size_t text_bytes_max = 255;
  if (publish.key.size() > text_bytes_max || publish.content_type.size() > text_bytes_max)
    return Error{Errc::too_large, "the key and the content type can have at most 255 bytes each"};
  std::array<std::byte, wire::attribute_bytes_max> attribute_room;
  std::array<std::byte, 1024> ext_room;
  const auto attributes = wire::encode_attributes(publish.attributes, attribute_room);
  if (!attributes)
    return Error{
        attributes.error(),
        "the attributes are invalid: at most 32, with unique UTF-8 names of 1 to 64 bytes, 1 KiB per "
        "string and 8 KiB in total"};
  const auto ext =
      wire::encode_ext({.content_type = publish.content_type, .key = bytes(publish.key)}, ext_room);
  if (!ext) return Error{ext.error(), "the content type is not UTF-8"};

  const wire::EventView event{peer.clock->wall_us(),
                              0,
                              0,
                              Bytes{ext_room}.first(*ext),
                              Bytes{attribute_room}.first(*attributes),
                              payload};
  const std::uint64_t id = ++peer.last_request;
  OutgoingRequest request{id, std::string{name},
                          encode_unsigned_event({peer.id, peer.incarnation.raw(), id}, event),
                          options.replies, bounded(options.within)};
  if (publish.to.kind() == Target::Kind::peer) request.to = publish.to.id();
  return request;
}

Result<void> check_responder(std::string_view pattern, std::string_view group) {
  if (!is_topic_pattern(pattern) || !is_topic_name(request_topic_of(pattern)))
    return Error{Errc::bad_name,
                 "'" + printable(pattern) +
                     "' is not a valid responder pattern: it is a topic name or pattern whose "
                     "first level has no wildcard and at most 241 bytes"};
  if (group.size() > 255 || !is_utf8(group))
    return Error{Errc::bad_name, "a responder's group must be UTF-8 without NUL, of at most 255 bytes"};
  return {};
}

}  // namespace

const Event& Request::event() const {
  static const Event none;
  return state_ ? state_->event() : none;
}

std::chrono::steady_clock::time_point Request::deadline() const {
  return std::chrono::steady_clock::time_point{state_ ? state_->deadline().time_since_epoch() : Duration{0}};
}

Result<void> Request::reply(Bytes payload) {
  return state_ ? state_->reply(payload) : Error{Errc::closed, "this request was moved from"};
}

Result<void> Request::fail(std::string_view why) {
  return state_ ? state_->fail(why) : Error{Errc::closed, "this request was moved from"};
}

Result<void> post_request(PeerCommon& peer, std::string_view name, Bytes payload,
                          const RequestOptions& options, LocalRequests::Progress progress) {
  auto request = encode_request(peer, name, payload, options);
  if (!request) return request.error();
  const bool posted =
      peer.waker->post([&peer, outgoing = std::move(*request), on_progress = std::move(progress)]() mutable {
        peer.engine->requests().request(peer.engine->now(), std::move(outgoing), std::move(on_progress));
      });
  if (!posted) return peer_closed_error();
  return {};
}

Result<void> start_request(PeerCommon& peer, std::string_view name, Bytes payload,
                           const RequestOptions& options, std::function<void(const Event&)> on_reply,
                           std::function<void(const Result<void>&)> on_end) {
  const auto callbacks = std::make_shared<std::pair<decltype(on_reply), decltype(on_end)>>(
      std::move(on_reply), std::move(on_end));
  return post_request(peer, name, payload, options,
                      [delivery = peer.delivery, callbacks](const std::optional<Event>& reply,
                                                            const std::optional<Result<void>>& end) {
                        delivery->post([callbacks, reply, end] {
                          if (reply && callbacks->first) callbacks->first(*reply);
                          if (end && callbacks->second) callbacks->second(*end);
                        });
                      });
}

ApiCall<Subscription> respond_call(PeerCommon& peer, std::string pattern,
                                   std::function<void(Request)> handler, std::string group,
                                   std::function<void(const Error&)> on_end) {
  constexpr auto start_within = std::chrono::seconds{25};  // joining a roster takes at most 20 s
  if (const auto valid = check_responder(pattern, group); !valid) co_return valid.error();
  if (!handler) co_return Error{Errc::bad_config, "a responder needs a handler"};
  if (const auto allowed = peer.rights.check(Right::subscribe, pattern); !allowed) co_return allowed.error();
  const std::uint64_t id = ++peer.last_request;
  // The responder keeps its peer alive.
  const auto state = std::make_shared<ResponderState>(std::move(handler), std::move(on_end), [&peer, id] {
    peer.waker->post([&peer, id] { peer.engine->requests().remove_responder(peer.engine->now(), id); });
  });
  Subscription subscription = SubscriptionAccess::make(peer, state);
  state->pause();  // A failure cancels it on this thread, which must not wait for the handler.
  const auto started = std::make_shared<Answer<Result<void>>>();
  peer.engine->requests().add_responder(id, std::move(pattern), std::move(group),
                                        {state, started, post_answer});
  const bool in_time = co_await peer.engine->calls().until([&] { return started->given(); },
                                                           deadline_after(peer, start_within));
  if (!in_time) co_return Error{Errc::timeout, "the responder could not be announced: no other peer answers"};
  if (const auto result = started->take(); !result) co_return result.error();
  state->resume();
  co_return std::move(subscription);
}

}  // namespace boato
