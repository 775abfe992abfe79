// SPDX-License-Identifier: Apache-2.0
// The control packets of MQTT 3.1.1 and 5. Their views point into the input that was decoded.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace boato::gateway::mqtt {

enum class Version : std::uint8_t { unknown = 0, v311 = 4, v5 = 5 };

enum class Type : std::uint8_t {
  reserved,
  connect,
  connack,
  publish,
  puback,
  pubrec,
  pubrel,
  pubcomp,
  subscribe,
  suback,
  unsubscribe,
  unsuback,
  pingreq,
  pingresp,
  disconnect,
  auth,
};

// The reason codes of MQTT 5. In a SUBACK, 0 to 2 are the granted QoS.
enum class Reason : std::uint8_t {
  success = 0,
  no_subscription = 0x11,
  unspecified = 0x80,
  malformed = 0x81,
  protocol_error = 0x82,
  not_offered = 0x83,
  unsupported_version = 0x84,
  bad_client_id = 0x85,
  bad_login = 0x86,
  not_authorized = 0x87,
  unavailable = 0x88,
  busy = 0x89,
  shutting_down = 0x8B,
  bad_authentication_method = 0x8C,
  keep_alive_timeout = 0x8D,
  taken_over = 0x8E,
  bad_filter = 0x8F,
  bad_name = 0x90,
  unknown_packet_id = 0x92,
  receive_maximum_exceeded = 0x93,
  bad_alias = 0x94,
  packet_too_large = 0x95,
  quota_exceeded = 0x97,
};

[[nodiscard]] inline bool is_failure(Reason reason) { return reason >= Reason::unspecified; }

// Why a packet is refused. It is false if the packet is valid.
struct Fault {
  Reason reason = Reason::success;
  std::string_view text{};
  explicit operator bool() const { return reason != Reason::success; }
};

struct Properties {
  std::optional<std::uint32_t> utf8, message_expiry, subscription_id, session_expiry, problem_information,
      will_delay, response_information, receive_max, alias_max, alias, packet_max;
  std::optional<std::string_view> content_type, response_topic, correlation, authentication_method,
      authentication_data, reason_string, server_reference;
  std::vector<std::pair<std::string_view, std::string_view>> user;
};

struct Frame {
  Type type{};
  std::uint8_t flags = 0;
  std::string_view body;
  std::size_t size = 0;  // with the fixed header; 0: the packet is incomplete
};

struct Publish {
  std::string_view name, payload;
  std::uint8_t qos = 0;
  bool retain = false;
  std::uint16_t id = 0;
  Properties properties;
};

struct Connect {
  Version version = Version::unknown;  // in which a refusal is sent; unknown: the client gets no answer
  bool clean_start = false;
  bool is_v31 = false;     // MQTT 3.1, which is otherwise served as 3.1.1
  bool is_bridge = false;  // an extension of mosquitto
  std::uint16_t keep_alive = 0;
  Properties properties;
  std::string_view client;
  std::optional<Publish> will;
  std::optional<std::string_view> user, password;
};

// PUBACK, PUBREC, PUBREL or PUBCOMP.
struct Ack {
  std::uint16_t id = 0;
  Reason reason = Reason::success;
};

enum class RetainHandling : std::uint8_t { always, if_new, never };

struct FilterOptions {
  std::uint8_t qos = 0;
  bool no_local = false, retain_as_published = false;
  RetainHandling retain_handling = RetainHandling::always;
};

// SUBSCRIBE, or UNSUBSCRIBE without the options.
struct Subscribe {
  std::uint16_t id = 0;
  Properties properties;
  std::vector<std::pair<std::string_view, FilterOptions>> filters;
};

struct Disconnect {
  Reason reason = Reason::success;
  Properties properties;
};

// The identifiers of the properties.
namespace property {
constexpr std::uint8_t utf8 = 0x01, message_expiry = 0x02, content_type = 0x03, response_topic = 0x08,
                       correlation = 0x09, subscription_id = 0x0B, session_expiry = 0x11,
                       assigned_client = 0x12, keep_alive = 0x13, authentication_method = 0x15,
                       authentication_data = 0x16, problem_information = 0x17, will_delay = 0x18,
                       response_information = 0x19, server_reference = 0x1C, reason_string = 0x1F,
                       receive_max = 0x21, alias_max = 0x22, alias = 0x23, user = 0x26, packet_max = 0x27;
}  // namespace property

}  // namespace boato::gateway::mqtt
