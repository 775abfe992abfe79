// SPDX-License-Identifier: Apache-2.0
// An application message, and its form in the table.
#pragma once

#include <boato/types.hpp>

#include "node/gateway/mqtt/packets.hpp"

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
