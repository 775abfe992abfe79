// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/session.hpp"

#include <boato/version.hpp>

#include "node/gateway/common/fields.hpp"
#include "node/gateway/common/plain_login.hpp"
#include "node/util/printable.hpp"

#include <array>

namespace boato::gateway::amqp {
namespace {

constexpr auto request_within = std::chrono::seconds{30};
constexpr std::uint32_t handshake_seconds_max = 10;

bool has_capability(const amqp_table_t& client_properties, std::string_view name) {
  const amqp_field_value_t* all = find_field(client_properties, "capabilities");
  const amqp_field_value_t* one = all && all->kind == 'F' ? find_field(all->value.table, name) : nullptr;
  return one && one->kind == 't' && one->value.boolean != 0;
}

std::string label_of(const amqp_table_t& client_properties) {
  for (const std::string_view name : {"connection_name", "product"})
    if (const amqp_field_value_t* value = find_field(client_properties, name))
      return printable(string_of(*value).value_or("").substr(0, 64));
  return {};
}

// The response is a field table without its length.
std::optional<NameAndPassword> read_amqplain(std::string_view response) {
  std::string encoded;
  put_field(encoded, response);
  Pool pool;
  const auto table = decode_table(pool, encoded);
  const auto text = [&](std::string_view name) {
    const amqp_field_value_t* value = table ? find_field(*table, name) : nullptr;
    return value != nullptr ? string_of(*value) : std::nullopt;
  };
  const auto name = text("LOGIN"), password = text("PASSWORD");
  if (!name || !password) return std::nullopt;
  return NameAndPassword{std::string{*name}, std::string{*password}};
}

}  // namespace

std::size_t AmqpSession::on_bytes(std::string_view input) {
  seconds_unheard_ = 0;
  if (stage_ == Stage::header) return on_header(input);
  std::size_t used = 0;
  while (!link_.held_since() && !link_.client().closed()) {
    const auto frame = read_frame(input.substr(used), link_.frame_max);
    if (!frame) link_.fail(frame.error());
    if (!frame || !*frame) break;
    used += (*frame)->payload.size() + frame_overhead;
    on_frame(**frame);
    if (const auto fits = link_.check_memory(); !fits) link_.fail(fits.error());
  }
  return used;
}

// A client of another protocol version is told which one this server speaks.
std::size_t AmqpSession::on_header(std::string_view input) {
  if (!input.starts_with(protocol_header)) {
    if (protocol_header.starts_with(input)) return 0;
    link_.client().write(protocol_header);
    link_.client().close("the client speaks neither AMQP 0-9-1 nor 1.0");
    return 0;
  }
  std::vector<amqp_table_entry_t> capabilities;
  for (const std::string_view name :
       {"publisher_confirms", "basic.nack", "consumer_cancel_notify", "connection.blocked",
        "authentication_failure_close", "per_consumer_qos", "direct_reply_to", "exchange_exchange_bindings",
        "consumer_priorities"})
    capabilities.push_back({raw(name), flag_field(true)});
  std::array<amqp_table_entry_t, 4> properties{{{raw("product"), string_field("boato")},
                                                {raw("version"), string_field(version)},
                                                {raw("platform"), string_field("C++")},
                                                {raw("capabilities"), table_field(capabilities)}}};
  link_.send(
      0, AMQP_CONNECTION_START_METHOD,
      amqp_connection_start_t{0, 9, table_of(properties), raw("PLAIN AMQPLAIN EXTERNAL"), raw("en_US")});
  stage_ = Stage::start_ok;
  return protocol_header.size();
}

void AmqpSession::on_frame(const Frame& frame) {
  if (frame.type == AMQP_FRAME_HEARTBEAT) {
    if (frame.channel != 0) link_.fail({AMQP_FRAME_ERROR, "a heartbeat belongs to channel 0"});
    return;
  }
  if (frame.type != AMQP_FRAME_METHOD) {
    const auto at = channels_.find(frame.channel);
    if (at == channels_.end() || at->second->is_closed())
      return link_.fail({AMQP_UNEXPECTED_FRAME, "content on a channel that is not open"});
    return at->second->on_content(frame);
  }
  Pool pool;
  const auto method = decode_method(pool, frame.payload);
  if (!method) return link_.fail(method.error());
  if (method->id != AMQP_BASIC_ACK_METHOD && method->id != AMQP_BASIC_GET_METHOD) link_.send_late_acks();
  if (method->id == update_secret_method) return update_secret(frame.channel);
  frame.channel == 0 ? on_connection_method(*method) : on_channel_method(frame.channel, *method);
}

void AmqpSession::on_channel_method(std::uint16_t number, const Method& method) {
  const auto at = channels_.find(number);
  if (at != channels_.end() && !at->second->is_closed()) return at->second->on_method(method);
  if (stage_ != Stage::running || method.id != AMQP_CHANNEL_OPEN_METHOD) {
    // It answers a close that has crossed the client's own.
    if (method.id == AMQP_CHANNEL_CLOSE_OK_METHOD) return;
    return link_.fail({AMQP_CHANNEL_ERROR, "channel " + std::to_string(number) + " is not open"}, method.id);
  }
  if (number > channels_max_)
    return link_.fail({AMQP_NOT_ALLOWED, "the highest channel number is " + std::to_string(channels_max_)},
                      method.id);
  channels_[number] = std::make_shared<Channel>(link_, number);
  link_.send(number, AMQP_CHANNEL_OPEN_OK_METHOD, amqp_channel_open_ok_t{raw("")});
}

void AmqpSession::on_connection_method(const Method& method) {
  if (method.id == AMQP_CONNECTION_CLOSE_METHOD) return close();
  if (method.id == AMQP_CONNECTION_START_OK_METHOD && stage_ == Stage::start_ok)
    return log_in(method.as<amqp_connection_start_ok_t>());
  if (method.id == AMQP_CONNECTION_TUNE_OK_METHOD && stage_ == Stage::tune_ok)
    return tune(method.as<amqp_connection_tune_ok_t>());
  if (method.id == AMQP_CONNECTION_OPEN_METHOD && stage_ == Stage::open)
    return open(view(method.as<amqp_connection_open_t>().virtual_host));
  link_.fail(
      {AMQP_COMMAND_INVALID, std::string{"unexpected "} + amqp_method_name(method.id) + " on channel 0"},
      method.id);
}

void AmqpSession::log_in(const amqp_connection_start_ok_t& start) {
  link_.hears_blocked = has_capability(start.client_properties, "connection.blocked");
  link_.hears_cancel = has_capability(start.client_properties, "consumer_cancel_notify");
  const amqp_field_value_t* product = find_field(start.client_properties, "product");
  link_.prefetch_is_for_channel = product != nullptr && string_of(*product) == "py-amqp";
  link_.client().set_label(label_of(start.client_properties));
  const auto finish = while_alive(this, [](AmqpSession& self, const Result<void>& accepted) {
    self.hold_.reset();
    if (!accepted)
      return self.link_.fail(
          {accepted.error().code == Errc::would_block ? AMQP_RESOURCE_ERROR : AMQP_ACCESS_REFUSED,
           "the login was refused"},
          AMQP_CONNECTION_START_OK_METHOD);
    const Limits& limits = self.link_.broker.limits;
    self.link_.send(0, AMQP_CONNECTION_TUNE_METHOD,
                    amqp_connection_tune_t{limits.channels_max, limits.frame_max, limits.heartbeat_s});
    self.stage_ = Stage::tune_ok;
  });
  if (view(start.mechanism) == "EXTERNAL")
    return finish(link_.client().log_in_silently() ? Result<void>{} : Errc::not_allowed);
  const auto login = view(start.mechanism) == "PLAIN"      ? read_plain(view(start.response))
                     : view(start.mechanism) == "AMQPLAIN" ? read_amqplain(view(start.response))
                                                           : std::nullopt;
  if (!login)
    return link_.fail({AMQP_ACCESS_REFUSED, "log in with the mechanism PLAIN, AMQPLAIN or EXTERNAL"},
                      AMQP_CONNECTION_START_OK_METHOD);
  hold_ = link_.hold();
  link_.client().log_in(login->name, login->password, finish);
}

// It renews a token that expires. A password does not, so RabbitMQ also just confirms the request.
void AmqpSession::update_secret(std::uint16_t channel) {
  if (channel != 0 || stage_ != Stage::running)
    return link_.fail({AMQP_COMMAND_INVALID, "unexpected connection.update-secret"}, update_secret_method);
  std::string method, out;
  put_number(method, update_secret_ok_method);
  append_frame(out, {AMQP_FRAME_METHOD, 0, method});
  link_.client().write(out);
}

void AmqpSession::tune(const amqp_connection_tune_ok_t& tuned) {
  const Limits& limits = link_.broker.limits;
  link_.frame_max = tuned.frame_max == 0 ? limits.frame_max : tuned.frame_max;
  channels_max_ = tuned.channel_max == 0 ? limits.channels_max : tuned.channel_max;
  heartbeat_s_ = tuned.heartbeat;
  stage_ = Stage::open;
  if (link_.frame_max < AMQP_FRAME_MIN_SIZE || link_.frame_max > limits.frame_max ||
      channels_max_ > limits.channels_max)
    link_.fail({AMQP_NOT_ALLOWED, "frame_max must be from 4096 to " + std::to_string(limits.frame_max) +
                                      ", and channel_max at most " + std::to_string(limits.channels_max)},
               AMQP_CONNECTION_TUNE_OK_METHOD);
}

// A gateway that has just started must not route before it has read the table.
void AmqpSession::open(std::string_view virtual_host) {
  const auto finish = while_alive(this, [](AmqpSession& self, const Outcome<>& refreshed) {
    self.hold_.reset();
    if (!refreshed) return self.link_.fail(refreshed.error(), AMQP_CONNECTION_OPEN_METHOD);
    self.link_.send(0, AMQP_CONNECTION_OPEN_OK_METHOD, amqp_connection_open_ok_t{raw("")});
    self.stage_ = Stage::running;
  });
  hold_ = link_.hold();
  link_.enter(virtual_host, finish);
}

// The answer says that everything before the close has taken effect.
void AmqpSession::close() {
  hold_ = link_.hold();
  for (const auto& [number, channel] : channels_) channel->wind_down();
  link_.broker.admin.end_connection(link_.id, link_.pending());
  link_.after_pending(while_alive(this, [](AmqpSession& self) {
    for (const auto& [number, channel] : self.channels_) channel->stop();
    self.link_.send(0, AMQP_CONNECTION_CLOSE_OK_METHOD, amqp_connection_close_ok_t{});
    self.link_.client().close();
  }));
}

void AmqpSession::on_writable() {
  for (const auto& [number, channel] : channels_) channel->consumers().wake();
}

void AmqpSession::on_second() {
  std::erase_if(channels_, [](const auto& entry) { return entry.second->is_closed(); });
  for (const auto& [number, channel] : channels_) {
    channel->consumers().check_rights();
    channel->consumers().wake();  // another channel may have freed the connection's memory
  }
  if (const auto since = link_.held_since()) {
    seconds_unheard_ = 0;
    if (!link_.blocked() && Clock::now() - *since > request_within)
      return link_.fail({AMQP_RESOURCE_ERROR, "the replicas did not answer within 30 s"});
  }
  check_heartbeats();
}

void AmqpSession::check_heartbeats() {
  ++seconds_unheard_;
  if (stage_ > Stage::start_ok && stage_ < Stage::running && seconds_unheard_ > handshake_seconds_max)
    return link_.client().close("the client did not finish the handshake");
  if (heartbeat_s_ == 0) return;
  if (seconds_unheard_ > 2U * heartbeat_s_ + 1)
    return link_.client().close("the client has missed two heartbeats");
  seconds_silent_ = link_.take_activity() ? 1 : seconds_silent_ + 1;
  if (2 * seconds_silent_ < heartbeat_s_) return;
  seconds_silent_ = 0;
  link_.send_heartbeat();
}

void AmqpSession::on_stop() {
  if (stage_ == Stage::header) return;
  link_.send(
      0, AMQP_CONNECTION_CLOSE_METHOD,
      amqp_connection_close_t{AMQP_CONNECTION_FORCED, raw("CONNECTION_FORCED - the node stops"), 0, 0});
}

void AmqpSession::on_closed() {
  link_.send_late_acks();
  for (const auto& [number, channel] : std::exchange(channels_, {})) channel->stop();
  link_.broker.admin.end_connection(link_.id, nullptr);
}

}  // namespace boato::gateway::amqp
