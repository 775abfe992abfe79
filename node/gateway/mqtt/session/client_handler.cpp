// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/session/client_handler.hpp"

#include "node/gateway/mqtt/protocol/decode.hpp"
#include "node/gateway/mqtt/protocol/names.hpp"

namespace boato::gateway::mqtt {
namespace {

constexpr std::size_t client_id_bytes_max = 1024;  // it is an attribute of the client's events

}  // namespace

std::size_t ClientHandler::on_bytes(std::string_view input) {
  std::size_t used = 0;
  while (!paused_ && !wire_->client().closed()) {
    Frame frame;
    Fault fault = decode_frame(
        input.substr(used), session_ ? broker_.packet_max : Client::bytes_before_login_max, frame, is_v31_);
    if (!fault && !session_ && used < input.size() && frame.type != Type::connect)
      fault = {Reason::protocol_error, "the first packet is not CONNECT"};
    if (!fault && frame.size == 0) break;
    if (!fault) fault = on_packet(frame);
    if (fault) wire_->refuse(fault);
    if (!postponed_) used += frame.size;
  }
  last_heard_ = Clock::now();  // a client cannot ping in the middle of a long packet
  return used;
}

Fault ClientHandler::on_packet(const Frame& frame) {
  switch (frame.type) {
    case Type::connect:
      return session_ ? Fault{Reason::protocol_error, "CONNECT was sent twice"} : on_connect(frame);
    case Type::publish: return on_publish(frame);
    case Type::puback:
    case Type::pubrec:
    case Type::pubrel:
    case Type::pubcomp: return on_ack(frame);
    case Type::subscribe:
    case Type::unsubscribe: return on_subscribe(frame);
    case Type::pingreq:
      if (!frame.body.empty()) return {Reason::malformed, "PINGREQ has a body"};
      if (!session_->publisher->idle()) return postpone();
      wire_->pong();
      return {};
    case Type::disconnect: return on_disconnect(frame);
    case Type::auth: return {Reason::protocol_error, "enhanced authentication is not offered"};
    default: return {Reason::protocol_error, "only a server may send this packet"};
  }
}

Fault ClientHandler::on_connect(const Frame& frame) {
  Connect packet;
  const Fault fault = decode(frame, packet);
  wire_->configure(packet);
  if (fault) return fault;
  const bool v5 = packet.version == Version::v5, assigned = packet.client.empty();
  if (packet.properties.authentication_method)
    return {Reason::bad_authentication_method, "enhanced authentication is not offered"};
  if (packet.client.size() > client_id_bytes_max)
    return {Reason::bad_client_id, "the client ID is longer than 1024 bytes"};
  is_v31_ = packet.is_v31;
  is_bridge_ = packet.is_bridge;
  if (assigned && !v5 && !packet.clean_start)
    return {Reason::bad_client_id, "a persistent session needs a client ID"};
  client_ = assigned ? "boato" + random_digits() : std::string{packet.client};
  if (assigned) connack_.assigned_client = client_;
  if (broker_.keep_alive_max < (packet.keep_alive == 0 ? 0xFFFFU : packet.keep_alive)) {
    if (v5)
      connack_.keep_alive = static_cast<std::uint16_t>(broker_.keep_alive_max);
    else
      broker_.warn_once("mqtt.keep_alive_max has no effect on clients of MQTT 3, which cannot be told of it");
  }
  silence_max_ = std::chrono::milliseconds{connack_.keep_alive.value_or(packet.keep_alive) * 1500};

  Opener::Request request{client_, packet.clean_start || assigned, {}, wire_, {}};
  request.record.expiry = v5                   ? packet.properties.session_expiry.value_or(0)
                          : packet.clean_start ? 0
                                               : Record::never;
  if (request.record.expiry > broker_.session_expiry_max)
    connack_.session_expiry = request.record.expiry = broker_.session_expiry_max;
  if (packet.will) {
    request.record.will = make_message(*packet.will, client_);
    request.record.will_delay = packet.will->properties.will_delay.value_or(0);
  }
  pause();
  wire_->client().set_label(client_);
  wire_->client().log_in(std::string{packet.user.value_or("")},
                         packet.password ? std::optional<std::string>{*packet.password} : std::nullopt,
                         [weak = weak_from_this(), request = std::move(request)](const Result<void>& login) {
                           if (const auto self = weak.lock()) self->on_login(request, login);
                         });
  return {};
}

void ClientHandler::on_login(Opener::Request request, const Result<void>& login) {
  if (!login && login.error().code == Errc::would_block)
    return wire_->refuse({Reason::busy, "too many logins are waiting"});
  if (!login) return wire_->refuse({Reason::bad_login, "the user name or the password is wrong"});
  const User& user = wire_->client().user();
  if (const MessagePtr& will = request.record.will;
      will && (!user.may_write(will->name) || is_server_name(will->name)))
    return wire_->refuse({Reason::not_authorized, "the user may not publish to the will topic"});
  request.record.user = user.name;
  request.done = [weak = weak_from_this()](const std::shared_ptr<OpenSession>& session) {
    if (const auto self = weak.lock()) self->on_opened(session);
  };
  opener_.open(std::move(request));
}

void ClientHandler::on_opened(const std::shared_ptr<OpenSession>& session) {
  session_ = session;
  connack_.session_present = session->resumed && !is_v31_;
  connack_.receive_max = static_cast<std::uint16_t>(broker_.inflight_max);
  connack_.alias_max = Wire::aliases_max;
  connack_.packet_max = static_cast<std::uint32_t>(broker_.packet_max);
  wire_->accept(connack_);
  session->publisher->on_progress([weak = weak_from_this()] {
    if (const auto self = weak.lock(); self && self->postponed_) self->resume();
  });
  session->subscriber->release();
  resume();
}

Fault ClientHandler::on_publish(const Frame& frame) {
  Publisher& publisher = *session_->publisher;
  if (publisher.full()) return postpone();
  Publish packet;
  if (const Fault fault = decode(frame, wire_->version(), packet)) return fault;
  if (const Fault fault = resolve_alias(packet)) return fault;
  // A client that exceeds the receive maximum with QoS 1 is only slowed down, since those messages end by
  // themselves.
  if (wire_->version() == Version::v5 && packet.qos > 0 &&
      publisher.receipts().size() >= broker_.inflight_max && !publisher.receipts().knows(packet.id))
    return publisher.idle() ? Fault{Reason::receive_maximum_exceeded, "too many messages await PUBREL"}
                            : postpone();
  // A successor searches mqtt/kept for such messages only if the record asks for that.
  if (packet.qos == 2 && session_->record.expiry > 0 && !tracking_is_saved_) {
    publisher.receipts().track(broker_.kept.latest());
    postpone();
    registry_.save(session_, [weak = weak_from_this()](const Result<void>& saved) {
      const auto self = weak.lock();
      if (!self || !self->session_) return;
      self->tracking_is_saved_ = saved.has_value();
      saved ? self->resume() : self->wire_->refuse(not_saved);
    });
    return {};
  }
  const bool allowed = wire_->client().user().may_write(packet.name) && !is_server_name(packet.name);
  publisher.publish(
      make_message(packet, client_), packet.id, wire_,
      allowed ? Fault{} : Fault{Reason::not_authorized, "the user may not publish to this name"});
  return {};
}

Fault ClientHandler::resolve_alias(Publish& packet) {
  const std::optional<std::uint32_t>& alias = packet.properties.alias;
  if (!alias) return {};
  if (*alias > Wire::aliases_max) return {Reason::bad_alias, "the topic alias exceeds the maximum"};
  std::string& name = aliases_[*alias];
  if (!packet.name.empty()) name = packet.name;
  packet.name = name;
  return name.empty() ? Fault{Reason::protocol_error, "the topic alias is not defined"} : Fault{};
}

Fault ClientHandler::on_ack(const Frame& frame) {
  Ack ack;
  if (const Fault fault = decode(frame, wire_->version(), ack)) return fault;
  if (frame.type != Type::pubrel) return session_->subscriber->on_ack(frame.type, ack);
  if (session_->publisher->receipts().awaits_receipt(ack.id)) return postpone();
  const bool known = session_->publisher->receipts().release(ack.id);
  if (known) wire_->await_save();
  wire_->acknowledge(Type::pubcomp, {ack.id, known ? Reason::success : Reason::unknown_packet_id});
  return {};
}

Fault ClientHandler::on_subscribe(const Frame& frame) {
  if (!session_->publisher->idle()) return postpone();
  Subscribe packet;
  if (const Fault fault = decode(frame, wire_->version(), packet)) return fault;
  // A bridge must not get its own messages back, and passes the retain flag on.
  for (auto& [text, options] : packet.filters)
    if (is_bridge_ && !is_shared(text)) options.no_local = options.retain_as_published = true;
  pause();
  const auto change = std::make_shared<Subscribing>(broker_, registry_, session_, [this] {
    subscribing_.reset();
    resume();
  });
  subscribing_ = change;
  if (frame.type == Type::subscribe)
    change->subscribe(packet);
  else
    change->unsubscribe(packet);
  return {};
}

Fault ClientHandler::on_disconnect(const Frame& frame) {
  Disconnect packet;
  if (const Fault fault = decode(frame, wire_->version(), packet)) return fault;
  Record& record = session_->record;
  if (record.expiry == 0 && packet.properties.session_expiry > 0U)
    return {Reason::protocol_error, "a session without an expiry interval cannot get one"};
  record.expiry =
      std::min(packet.properties.session_expiry.value_or(record.expiry), broker_.session_expiry_max);
  if (packet.reason == Reason::success) record.will.reset();
  wire_->client().close();
  return {};
}

Fault ClientHandler::postpone() {
  postponed_ = true;
  pause();
  return {};
}

void ClientHandler::pause() {
  paused_ = true;
  wire_->client().set_reading(false);
}

void ClientHandler::resume() {
  paused_ = postponed_ = false;
  last_heard_ = Clock::now();
  wire_->client().set_reading(true);
}

void ClientHandler::on_writable() {
  if (session_ && session_->subscriber) session_->subscriber->advance();
}

void ClientHandler::on_second() { check_keep_alive(); }

void ClientHandler::check_keep_alive(bool has_read) {
  if (!session_ || paused_ || silence_max_.count() == 0) return;
  const auto left = std::chrono::ceil<Duration>(last_heard_ + silence_max_ - Clock::now());
  // After a suspension of this node, the client's packets may still wait in the socket.
  if (left.count() <= 0 && !has_read)
    return broker_.context.loop.defer([self = shared_from_this()] { self->check_keep_alive(true); });
  if (left.count() <= 0)
    return wire_->refuse({Reason::keep_alive_timeout, "nothing was received within the keep alive time"});
  if (left <= std::chrono::seconds{1})
    keep_alive_timer_ = broker_.context.loop.after(left, [this] { check_keep_alive(); });
}

void ClientHandler::on_stop() {
  wire_->refuse({wire_->accepted() ? Reason::shutting_down : Reason::unavailable});
}

void ClientHandler::on_closed() {
  keep_alive_timer_.reset();
  subscribing_.reset();
  registry_.close(client_, *wire_);
  session_.reset();
}

}  // namespace boato::gateway::mqtt
