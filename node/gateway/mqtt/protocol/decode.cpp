// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/protocol/decode.hpp"

#include "node/gateway/common/fields.hpp"
#include "node/gateway/mqtt/protocol/names.hpp"

#include <initializer_list>

namespace boato::gateway::mqtt {
namespace {

constexpr std::uint64_t property_set(std::initializer_list<std::uint8_t> identifiers) {
  std::uint64_t set = std::uint64_t{1} << property::user;
  for (const std::uint8_t identifier : identifiers) set |= std::uint64_t{1} << identifier;
  return set;
}

constexpr std::uint64_t message_properties =
    property_set({property::utf8, property::message_expiry, property::content_type, property::response_topic,
                  property::correlation});
constexpr std::uint64_t will_properties = message_properties | property_set({property::will_delay});
constexpr std::uint64_t publish_properties =
    message_properties | property_set({property::alias, property::subscription_id});
constexpr std::uint64_t connect_properties =
    property_set({property::session_expiry, property::receive_max, property::packet_max, property::alias_max,
                  property::response_information, property::problem_information,
                  property::authentication_method, property::authentication_data});
constexpr std::uint64_t disconnect_properties =
    property_set({property::session_expiry, property::reason_string, property::server_reference});

// The reason codes other than 0 that a client may send.
constexpr std::string_view publish_reasons = "\x10\x80\x83\x87\x90\x91\x97\x99", release_reasons = "\x92",
                           disconnect_reasons = "\x04\x80\x81\x82\x83\x90\x93\x94\x95\x96\x97\x98\x99";

// It keeps the first fault. All later reads return zero or nothing.
class PacketReader : public FieldReader {
 public:
  using BasicReader::BasicReader;

  std::uint8_t byte() { return be<std::uint8_t>(); }
  std::uint16_t two_bytes() { return be<std::uint16_t>(); }
  std::uint32_t four_bytes() { return be<std::uint32_t>(); }
  std::string_view binary() { return bytes(two_bytes()); }
  std::string_view take_rest() { return bytes(left()); }
  std::string_view text() {
    const std::string_view read = binary();
    need(is_string(read), Reason::malformed,
         "a string is not UTF-8, or contains a control character or a non-character");
    return read;
  }
  std::uint16_t packet_id() {
    const std::uint16_t id = two_bytes();
    need(id != 0, Reason::protocol_error, "the packet identifier is 0");
    return id;
  }
  std::uint32_t variable_int() {
    std::uint32_t value = 0;
    for (int shift = 0; shift < 28; shift += 7) {
      const std::uint8_t digit = byte();
      value |= (digit & 0x7FU) << shift;
      need(digit != 0 || shift == 0, Reason::malformed, "a variable byte integer is longer than necessary");
      if (digit < 0x80) return value;
    }
    fail({Reason::malformed, "a variable byte integer has more than four bytes"});
    return 0;
  }
  Reason reason(std::string_view allowed) {
    const std::uint8_t code = byte();
    need(code == 0 || allowed.find(static_cast<char>(code)) != std::string_view::npos, Reason::protocol_error,
         "the reason code is not defined for this packet");
    return static_cast<Reason>(code);
  }

  void need(bool condition, Reason reason, std::string_view text) {
    if (!condition) fail({reason, text});
  }
  void fail(const Fault& fault) {
    if (!fault || !ok()) return;
    fault_ = fault;
    FieldReader::fail();
  }
  [[nodiscard]] bool truncated() const { return !ok() && !fault_; }
  [[nodiscard]] Fault finish() {
    need(left() == 0, Reason::malformed, "the packet has bytes after its last field");
    return truncated() ? Fault{Reason::malformed, "a field extends beyond the packet"} : fault_;
  }

 private:
  Fault fault_;
};

void read_property(PacketReader& in, std::uint32_t identifier, Properties& out) {
  switch (identifier) {
    case property::utf8: out.utf8 = in.byte(); break;
    case property::message_expiry: out.message_expiry = in.four_bytes(); break;
    case property::content_type: out.content_type = in.text(); break;
    case property::response_topic: out.response_topic = in.text(); break;
    case property::correlation: out.correlation = in.binary(); break;
    case property::subscription_id: out.subscription_id = in.variable_int(); break;
    case property::session_expiry: out.session_expiry = in.four_bytes(); break;
    case property::authentication_method: out.authentication_method = in.text(); break;
    case property::authentication_data: out.authentication_data = in.binary(); break;
    case property::problem_information: out.problem_information = in.byte(); break;
    case property::will_delay: out.will_delay = in.four_bytes(); break;
    case property::response_information: out.response_information = in.byte(); break;
    case property::server_reference: out.server_reference = in.text(); break;
    case property::reason_string: out.reason_string = in.text(); break;
    case property::receive_max: out.receive_max = in.two_bytes(); break;
    case property::alias_max: out.alias_max = in.two_bytes(); break;
    case property::alias: out.alias = in.two_bytes(); break;
    case property::packet_max: out.packet_max = in.four_bytes(); break;
    default: {
      const std::string_view name = in.text();
      out.user.emplace_back(name, in.text());
    }
  }
}

Fault read_property_list(std::string_view encoded, std::uint64_t allowed, Properties& out) {
  PacketReader in{encoded};
  for (std::uint64_t seen = 0; in.left() > 0;) {
    const std::uint32_t identifier = in.variable_int();
    const std::uint64_t bit = identifier < 64 ? std::uint64_t{1} << identifier : 0;
    in.need((allowed & bit) != 0, Reason::malformed, "a property is not defined for this packet");
    in.need((seen & bit) == 0 || identifier == property::user, Reason::protocol_error,
            "a property occurs twice");
    seen |= bit;
    if (in.ok()) read_property(in, identifier, out);
  }
  in.need(out.utf8 <= 1U && out.problem_information <= 1U && out.response_information <= 1U,
          Reason::protocol_error, "a property must be 0 or 1");
  in.need(out.subscription_id != 0U && out.receive_max != 0U && out.packet_max != 0U, Reason::protocol_error,
          "a property must not be 0");
  in.need(out.alias != 0U, Reason::bad_alias, "the topic alias is 0");
  in.need(!out.response_topic || is_name(*out.response_topic), Reason::protocol_error,
          "the response topic is not a topic name");
  in.need(!out.authentication_data || out.authentication_method, Reason::protocol_error,
          "there is authentication data without a method");
  return in.finish();
}

void read_properties(PacketReader& in, Version version, std::uint64_t allowed, Properties& out) {
  if (version != Version::v5) return;
  if (const std::string_view encoded = in.bytes(in.variable_int()); !encoded.empty())
    in.fail(read_property_list(encoded, allowed, out));
}

Fault check_flags(Type type, std::uint8_t flags, bool is_v31) {
  if (type == Type::reserved) return {Reason::malformed, "packet type 0 is reserved"};
  if (type == Type::publish) {
    if ((flags & 6) == 6) return {Reason::malformed, "the QoS is 3"};
    return (flags & 14) == 8 ? Fault{Reason::malformed, "a message with QoS 0 has the DUP flag"} : Fault{};
  }
  if (is_v31) return {};  // its clients set DUP on any packet that they repeat
  const bool second_bit = type == Type::pubrel || type == Type::subscribe || type == Type::unsubscribe;
  return flags == (second_bit ? 2 : 0)
             ? Fault{}
             : Fault{Reason::malformed, "the reserved flags of the fixed header are wrong"};
}

}  // namespace

Fault decode_frame(std::string_view input, std::size_t size_max, Frame& frame, bool is_v31) {
  frame = {};
  if (input.empty()) return {};
  PacketReader in{input};
  const std::uint8_t first = in.byte();
  frame.type = static_cast<Type>(first >> 4);
  frame.flags = first & 15;
  in.fail(check_flags(frame.type, frame.flags, is_v31));
  const std::size_t length = in.variable_int();
  if (!in.ok()) return in.truncated() ? Fault{} : in.finish();
  const std::size_t size = input.size() - in.left() + length;
  if (size > size_max) return {Reason::packet_too_large, "the packet exceeds the maximum packet size"};
  if (size > input.size()) return {};
  frame.body = in.bytes(length);
  frame.size = size;
  return {};
}

Fault decode(const Frame& frame, Connect& packet) {
  PacketReader in{frame.body};
  const std::string_view protocol = in.binary();
  std::uint8_t level = in.byte();
  if (!in.ok() || (protocol != "MQTT" && protocol != "MQIsdp"))
    return {Reason::malformed, "the protocol name is not MQTT"};
  packet.is_bridge = level == 0x83 || level == 0x84;
  if (packet.is_bridge) level &= 0x7F;
  packet.is_v31 = protocol == "MQIsdp";
  const Version version = level >= 5 ? Version::v5 : Version::v311;
  if (level != (packet.is_v31 ? 3 : static_cast<std::uint8_t>(version))) {
    packet.version = version;
    return {Reason::unsupported_version, "only MQTT 3.1, 3.1.1 and 5 are offered"};
  }
  const std::uint8_t flags = in.byte();
  const bool has_user = (flags & 0x80) != 0, has_password = (flags & 0x40) != 0, has_will = (flags & 4) != 0;
  in.need((flags & 1) == 0, Reason::malformed, "the reserved connect flag is set");
  in.need(has_will ? (flags & 0x18) != 0x18 : (flags & 0x38) == 0, Reason::malformed,
          "the will flags are invalid");
  in.need(version == Version::v5 || has_user || !has_password, Reason::malformed,
          "there is a password without a user name");
  packet.clean_start = (flags & 2) != 0;
  packet.keep_alive = in.two_bytes();
  if (in.ok()) packet.version = version;
  read_properties(in, version, connect_properties, packet.properties);
  packet.client = in.text();
  if (has_will) {
    Publish& will = packet.will.emplace();
    will.qos = (flags >> 3) & 3;
    will.retain = (flags & 0x20) != 0;
    read_properties(in, version, will_properties, will.properties);
    will.name = in.text();
    will.payload = in.binary();
    in.need(is_name(will.name), Reason::bad_name, "the will topic is not a topic name");
  }
  if (has_user) packet.user = in.text();
  if (has_password) packet.password = in.binary();
  return in.finish();
}

Fault decode(const Frame& frame, Version version, Publish& packet) {
  PacketReader in{frame.body};
  packet.qos = (frame.flags >> 1) & 3;
  packet.retain = (frame.flags & 1) != 0;
  packet.name = in.text();
  if (packet.qos > 0) packet.id = in.packet_id();
  read_properties(in, version, publish_properties, packet.properties);
  in.need(!packet.properties.subscription_id, Reason::protocol_error,
          "a client must not publish a subscription identifier");
  in.need(!packet.name.empty() || packet.properties.alias, Reason::protocol_error, "the topic name is empty");
  in.need(packet.name.empty() || is_name(packet.name), Reason::bad_name,
          "the topic name contains a wildcard");
  packet.payload = in.take_rest();
  return in.finish();
}

Fault decode(const Frame& frame, Version version, Ack& packet) {
  PacketReader in{frame.body};
  packet.id = in.packet_id();
  if (version == Version::v5 && in.left() > 0)
    packet.reason = in.reason(frame.type <= Type::pubrec ? publish_reasons : release_reasons);
  if (in.left() > 0) {
    Properties ignored;
    read_properties(in, version, property_set({property::reason_string}), ignored);
  }
  return in.finish();
}

Fault decode_options(std::uint8_t byte, Version version, FilterOptions& options) {
  if ((byte & (version == Version::v5 ? 0xC0 : 0xFC)) != 0)
    return {Reason::malformed, "a reserved subscription option is set"};
  if ((byte & 3) == 3 || byte >> 4 == 3)
    return {Reason::protocol_error, "the QoS or the retain handling is 3"};
  options = {static_cast<std::uint8_t>(byte & 3), (byte & 4) != 0, (byte & 8) != 0,
             static_cast<RetainHandling>(byte >> 4)};
  return {};
}

Fault decode(const Frame& frame, Version version, Subscribe& packet) {
  PacketReader in{frame.body};
  const bool subscribes = frame.type == Type::subscribe;
  packet.id = in.packet_id();
  read_properties(in, version, subscribes ? property_set({property::subscription_id}) : property_set({}),
                  packet.properties);
  in.need(in.left() > 0, Reason::protocol_error, "the packet has no topic filter");
  while (in.left() > 0) {
    auto& [filter, options] = packet.filters.emplace_back(in.text(), FilterOptions{});
    if (subscribes) in.fail(decode_options(in.byte(), version, options));
    in.need(version == Version::v5 || is_filter(filter), Reason::bad_filter, "the topic filter is invalid");
    in.need(!options.no_local || !is_shared(filter), Reason::protocol_error,
            "a shared subscription has the option No Local");
  }
  return in.finish();
}

Fault decode(const Frame& frame, Version version, Disconnect& packet) {
  PacketReader in{frame.body};
  if (version == Version::v5 && in.left() > 0) packet.reason = in.reason(disconnect_reasons);
  if (in.left() > 0) read_properties(in, version, disconnect_properties, packet.properties);
  return in.finish();
}

Fault decode_message_properties(std::string_view encoded, Properties& properties) {
  return encoded.empty()
             ? Fault{}
             : read_property_list(
                   encoded, message_properties & ~(std::uint64_t{1} << property::message_expiry), properties);
}

}  // namespace boato::gateway::mqtt
