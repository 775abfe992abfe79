// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/state/message.hpp"

#include "node/gateway/common/fields.hpp"
#include "node/gateway/mqtt/protocol/encode.hpp"

#include <algorithm>

namespace boato::gateway::mqtt {

WallTime Message::expires_at() const {
  return expiry ? time + std::chrono::seconds{std::max(*expiry, 1U)} : WallTime::max();
}

std::optional<std::uint32_t> Message::remaining_expiry() const {
  if (!expiry) return std::nullopt;
  const std::int64_t waited = std::chrono::duration_cast<std::chrono::seconds>(wall_now() - time).count();
  return *expiry - static_cast<std::uint32_t>(std::clamp<std::int64_t>(waited, 0, *expiry));
}

std::shared_ptr<Message> make_message(const Publish& packet, std::string_view client) {
  return std::make_shared<Message>(Message{std::string{packet.name}, std::string{packet.payload},
                                           encode_message_properties(packet.properties), std::string{client},
                                           packet.qos, packet.retain, packet.properties.message_expiry,
                                           packet.properties.message_expiry ? wall_now() : WallTime{}});
}

std::string encode_message(const Message& message) {
  std::string out{'\1'};
  put_number(out, message.qos);
  put_number(out, static_cast<std::uint8_t>((message.retain ? 1 : 0) | (message.expiry ? 2 : 0)));
  put_number(out, message.expiry.value_or(0));
  put_number(out, message.time.time_since_epoch().count());
  for (const std::string* field : {&message.name, &message.client, &message.properties, &message.payload})
    put_field(out, *field);
  return out;
}

std::shared_ptr<Message> decode_message(std::string_view encoded) {
  FieldReader in{encoded};
  if (in.be<std::uint8_t>() != 1) return nullptr;
  auto message = std::make_shared<Message>();
  message->qos = in.be<std::uint8_t>();
  const auto flags = in.be<std::uint8_t>();
  message->retain = (flags & 1) != 0;
  if (const auto expiry = in.be<std::uint32_t>(); (flags & 2) != 0) message->expiry = expiry;
  message->time = WallTime{Duration{in.be<std::int64_t>()}};
  for (std::string* field : {&message->name, &message->client, &message->properties, &message->payload})
    *field = in.field();
  return in.ok() && message->qos <= 2 ? message : nullptr;
}

}  // namespace boato::gateway::mqtt
