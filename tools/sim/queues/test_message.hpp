// SPDX-License-Identifier: Apache-2.0
// The messages of simulated queues. The key and the payload of each follow from its ID.
#pragma once

#include "overlay/queue/message.hpp"

#include <optional>
#include <string>

namespace boato::sim {

using MessageId = std::uint64_t;

// 0: the message has no key.
[[nodiscard]] inline std::uint8_t key_for(MessageId id) { return static_cast<std::uint8_t>(mix(id) % 13); }

struct TestMessage {
  explicit TestMessage(MessageId id);

  std::string key;
  queue::Buffer payload;
};

// The result is empty if the key or the payload was changed.
[[nodiscard]] std::optional<MessageId> identify(std::string_view key, Bytes payload);
[[nodiscard]] std::optional<MessageId> identify(const queue::Message& message);

}  // namespace boato::sim
