// SPDX-License-Identifier: Apache-2.0
// Encodes the packets that the gateway sends. Each function appends to `out`. It does no I/O.
#pragma once

#include "node/gateway/mqtt/protocol/packets.hpp"

#include <span>
#include <string>

namespace boato::gateway::mqtt {

struct Connack {
  Reason reason = Reason::success;
  bool session_present = false;
  std::uint16_t receive_max = 0, alias_max = 0;  // these three are left out if they are 0
  std::uint32_t packet_max = 0;
  std::string_view assigned_client{}, reason_string{};
  std::optional<std::uint16_t> keep_alive{};  // these two replace what the client has asked for
  std::optional<std::uint32_t> session_expiry{};
};

// A PUBLISH without its payload.
struct PublishHead {
  std::string_view name, properties;  // the output of encode_message_properties()
  std::size_t payload_size = 0;
  std::uint8_t qos = 0;
  bool retain = false, duplicate = false;
  std::uint16_t id = 0, alias = 0;
  std::optional<std::uint32_t> expiry{};
  std::span<const std::uint32_t> subscription_ids{};
};

// It appends nothing if MQTT 3.1.1 has no return code for the reason.
void encode_connack(std::string& out, Version version, const Connack& packet);
void encode_publish(std::string& out, Version version, const PublishHead& head);
void encode_ack(std::string& out, Version version, Type type, const Ack& packet);
// SUBACK or UNSUBACK.
void encode_results(std::string& out, Version version, Type type, std::uint16_t id,
                    std::span<const Reason> results);
void encode_disconnect(std::string& out, const Fault& fault);

// The properties that reach a subscriber unchanged, without the length in front.
[[nodiscard]] std::string encode_message_properties(const Properties& properties);
[[nodiscard]] std::uint8_t encode_options(const FilterOptions& options);

}  // namespace boato::gateway::mqtt
