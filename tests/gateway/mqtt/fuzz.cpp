// SPDX-License-Identifier: Apache-2.0
// Feeds bytes to the MQTT decoders. What they accept must survive encoding and decoding unchanged.
#include "node/gateway/mqtt/delivery/filter_tree.hpp"
#include "node/gateway/mqtt/protocol/decode.hpp"
#include "node/gateway/mqtt/protocol/encode.hpp"
#include "node/gateway/mqtt/state/record.hpp"
#include "tests/fuzz/require.hpp"

#include <cstdlib>

namespace {

using namespace boato::gateway::mqtt;

void check_publish(const Publish& packet, Version version) {
  const auto message = decode_message(encode_message(*make_message(packet, "client")));
  require(message != nullptr);
  std::string encoded;
  encode_publish(
      encoded, version,
      {message->name, message->properties, message->payload.size(), packet.qos, packet.retain, false,
       packet.id, static_cast<std::uint16_t>(packet.properties.alias.value_or(0)), message->expiry});
  encoded += message->payload;
  Frame frame;
  Publish again;
  require(!decode_frame(encoded, SIZE_MAX, frame) && frame.size == encoded.size() &&
          !decode(frame, version, again));
  require(again.name == packet.name && again.payload == packet.payload &&
          again.properties.user == packet.properties.user &&
          again.properties.correlation == packet.properties.correlation &&
          again.properties.message_expiry == packet.properties.message_expiry);
}

// The tree and the direct comparison must agree.
void check_filters(const Subscribe& packet) {
  if (packet.filters.size() < 2) return;
  const std::string_view filter = packet.filters[0].first, name = packet.filters[1].first;
  if (!is_filter(filter) || !is_name(name)) return;
  const std::string_view plain = plain_filter(filter);
  FilterTree tree;
  std::vector<const Route*> found;
  tree.insert(plain, nullptr);
  tree.match(name, found);
  require(found.size() == (matches(plain, name) ? 1U : 0U) &&
          (found.empty() || name.starts_with(literal_prefix(plain))));
  tree.erase(plain, nullptr);
  require(tree.empty());
}

void check_packet(const Frame& frame, Version version) {
  if (frame.type == Type::connect) {
    if (Connect packet; !decode(frame, packet) && packet.will) require(is_name(packet.will->name));
  } else if (frame.type == Type::publish) {
    if (Publish packet; !decode(frame, version, packet)) check_publish(packet, version);
  } else if (frame.type == Type::subscribe || frame.type == Type::unsubscribe) {
    if (Subscribe packet; !decode(frame, version, packet)) check_filters(packet);
  } else if (frame.type == Type::disconnect) {
    Disconnect packet;
    static_cast<void>(decode(frame, version, packet));
  } else if (Ack packet; !decode(frame, version, packet)) {
    require(packet.id != 0);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view input{reinterpret_cast<const char*>(data), size};
  if (const auto record = decode_record(input)) {
    const std::string encoded = encode_record(*record);
    const auto again = decode_record(encoded);
    require(again && again->filters.size() == record->filters.size() &&
            again->deliveries.size() == record->deliveries.size());
  }
  for (Frame frame; !decode_frame(input, 4096, frame) && frame.size > 0; input.remove_prefix(frame.size))
    for (const Version version : {Version::v311, Version::v5}) check_packet(frame, version);
  return 0;
}
