// SPDX-License-Identifier: Apache-2.0
// The messages of simulated queues. The key and the payload of each follow from its ID.
#pragma once

#include "overlay/queue/message.hpp"

#include <optional>

namespace boato::sim {

using MessageId = std::uint64_t;

// 0: the message has no key.
[[nodiscard]] inline std::uint8_t key_for(MessageId id) { return static_cast<std::uint8_t>(mix(id) % 13); }
// A whole event, as queue::Message holds it.
[[nodiscard]] queue::Buffer event_for(MessageId id, std::uint64_t time_us);
// Empty if the key or the payload was changed.
[[nodiscard]] std::optional<MessageId> identify(const queue::Message& message);

}  // namespace boato::sim
