// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/protocol/encode.hpp"

#include "node/gateway/common/fields.hpp"

namespace boato::gateway::mqtt {
namespace {

void put_varint(std::string& out, std::size_t value) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}

std::size_t varint_size(std::size_t value) {
  std::size_t size = 1;
  for (; value >= 0x80; value >>= 7) ++size;
  return size;
}

void put_string(std::string& out, std::string_view text) {
  put_number(out, static_cast<std::uint16_t>(text.size()));
  out += text;
}

void put_header(std::string& out, Type type, int flags, std::size_t length) {
  out.push_back(static_cast<char>(static_cast<int>(type) << 4 | flags));
  put_varint(out, length);
}

void put_property(std::string& out, std::uint8_t identifier, std::string_view text) {
  put_number(out, identifier);
  put_string(out, text);
}

template <std::integral Number>
void put_property(std::string& out, std::uint8_t identifier, Number value) {
  put_number(out, identifier);
  put_number(out, value);
}

std::optional<std::uint8_t> connack_code_v311(Reason reason) {
  switch (reason) {
    case Reason::success: return 0;
    case Reason::unsupported_version: return 1;
    case Reason::bad_client_id: return 2;
    case Reason::unavailable:
    case Reason::quota_exceeded:
    case Reason::busy: return 3;
    case Reason::bad_login: return 4;
    case Reason::not_authorized: return 5;
    default: return std::nullopt;
  }
}

}  // namespace

void encode_connack(std::string& out, Version version, const Connack& packet) {
  const auto flags = static_cast<std::uint8_t>(packet.session_present);
  if (version != Version::v5) {
    if (const auto code = connack_code_v311(packet.reason)) {
      put_header(out, Type::connack, 0, 2);
      put_number(out, flags);
      put_number(out, *code);
    }
    return;
  }
  std::string properties;
  if (packet.receive_max != 0) put_property(properties, property::receive_max, packet.receive_max);
  if (packet.alias_max != 0) put_property(properties, property::alias_max, packet.alias_max);
  if (packet.packet_max != 0) put_property(properties, property::packet_max, packet.packet_max);
  if (packet.keep_alive) put_property(properties, property::keep_alive, *packet.keep_alive);
  if (packet.session_expiry) put_property(properties, property::session_expiry, *packet.session_expiry);
  if (!packet.assigned_client.empty())
    put_property(properties, property::assigned_client, packet.assigned_client);
  if (!packet.reason_string.empty()) put_property(properties, property::reason_string, packet.reason_string);
  put_header(out, Type::connack, 0, 2 + varint_size(properties.size()) + properties.size());
  put_number(out, flags);
  out.push_back(static_cast<char>(packet.reason));
  put_varint(out, properties.size());
  out += properties;
}

void encode_publish(std::string& out, Version version, const PublishHead& head) {
  std::string added;
  if (head.expiry) put_property(added, property::message_expiry, *head.expiry);
  if (head.alias != 0) put_property(added, property::alias, head.alias);
  for (const std::uint32_t id : head.subscription_ids) {
    put_number(added, property::subscription_id);
    put_varint(added, id);
  }
  const std::size_t properties_size = added.size() + head.properties.size();
  const std::size_t length = 2 + head.name.size() + (head.qos > 0 ? 2 : 0) + head.payload_size +
                             (version == Version::v5 ? varint_size(properties_size) + properties_size : 0);
  put_header(out, Type::publish, (head.duplicate ? 8 : 0) | head.qos << 1 | (head.retain ? 1 : 0), length);
  put_string(out, head.name);
  if (head.qos > 0) put_number(out, head.id);
  if (version != Version::v5) return;
  put_varint(out, properties_size);
  out.append(added).append(head.properties);
}

void encode_ack(std::string& out, Version version, Type type, const Ack& packet) {
  const bool has_reason = version == Version::v5 && packet.reason != Reason::success;
  put_header(out, type, type == Type::pubrel ? 2 : 0, has_reason ? 3 : 2);
  put_number(out, packet.id);
  if (has_reason) out.push_back(static_cast<char>(packet.reason));
}

void encode_results(std::string& out, Version version, Type type, std::uint16_t id,
                    std::span<const Reason> results) {
  const bool v5 = version == Version::v5;
  if (!v5 && type == Type::unsuback) results = {};
  put_header(out, type, 0, (v5 ? 3 : 2) + results.size());
  put_number(out, id);
  if (v5) put_varint(out, 0);
  for (const Reason result : results)
    out.push_back(static_cast<char>(!v5 && is_failure(result) ? Reason::unspecified : result));
}

void encode_disconnect(std::string& out, const Fault& fault) {
  std::string properties;
  if (!fault.text.empty()) put_property(properties, property::reason_string, fault.text);
  put_header(out, Type::disconnect, 0, 1 + varint_size(properties.size()) + properties.size());
  out.push_back(static_cast<char>(fault.reason));
  put_varint(out, properties.size());
  out += properties;
}

std::string encode_message_properties(const Properties& properties) {
  std::string out;
  if (properties.utf8) put_property(out, property::utf8, static_cast<std::uint8_t>(*properties.utf8));
  if (properties.content_type) put_property(out, property::content_type, *properties.content_type);
  if (properties.response_topic) put_property(out, property::response_topic, *properties.response_topic);
  if (properties.correlation) put_property(out, property::correlation, *properties.correlation);
  for (const auto& [name, value] : properties.user) {
    put_property(out, property::user, name);
    put_string(out, value);
  }
  return out;
}

std::uint8_t encode_options(const FilterOptions& options) {
  return static_cast<std::uint8_t>(options.qos | (options.no_local ? 4 : 0) |
                                   (options.retain_as_published ? 8 : 0) |
                                   static_cast<int>(options.retain_handling) << 4);
}

}  // namespace boato::gateway::mqtt
