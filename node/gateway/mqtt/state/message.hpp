// SPDX-License-Identifier: Apache-2.0
// An application message, and its form in the table.
#pragma once

#include <boato/types.hpp>

#include "node/gateway/mqtt/protocol/packets.hpp"

#include <memory>
#include <string>

namespace boato::gateway::mqtt {

[[nodiscard]] inline WallTime wall_now() {
  return std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now());
}

struct Message {
  std::string name, payload;
  std::string properties;  // the output of encode_message_properties()
  std::string client;      // who published it; empty for a native publisher
  std::uint8_t qos = 0;
  bool retain = false;
  std::optional<std::uint32_t> expiry;  // seconds from `time`
  WallTime time;

  // The fields below travel in the event. The table does not store them.
  EventId event{};              // of a message that another node has published in mqtt/live
  std::uint64_t after = 0;      // in mqtt/live: it is delivered after this number of mqtt/kept
  std::uint64_t follows = 0;    // in mqtt/kept: it is delivered after this event of its node in mqtt/live
  std::uint16_t packet_id = 0;  // with QoS 2, from a persistent session
  std::uint64_t will_of = 0;    // the stamp of the connection whose will this is
  PeerId gateway{};             // in mqtt/kept: the event's publisher
  bool stores = false;          // in mqtt/kept: it becomes the retained message of its name

  [[nodiscard]] std::size_t size() const {
    return sizeof(Message) + name.size() + payload.size() + properties.size();
  }
  // WallTime::max() if it does not expire. A message with an expiry of 0 has a second to reach its
  // subscribers.
  [[nodiscard]] WallTime expires_at() const;
  [[nodiscard]] bool expired() const { return expiry && wall_now() >= expires_at(); }
  [[nodiscard]] std::optional<std::uint32_t> remaining_expiry() const;
};
using MessagePtr = std::shared_ptr<const Message>;

[[nodiscard]] std::shared_ptr<Message> make_message(const Publish& packet, std::string_view client);

// Format 1: a byte 1, the QoS, a byte of flags (1: retain, 2: it expires), the expiry, the time, the name,
// the client, the properties and the payload.
[[nodiscard]] std::string encode_message(const Message& message);
// Null if the bytes are malformed.
[[nodiscard]] std::shared_ptr<Message> decode_message(std::string_view encoded);

}  // namespace boato::gateway::mqtt
