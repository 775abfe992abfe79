// SPDX-License-Identifier: Apache-2.0
// Recognises the frames whose body is a batch.
#pragma once

#include "overlay/wire/codec.hpp"
#include "overlay/wire/event_messages.hpp"
#include "overlay/wire/past_messages.hpp"
#include "overlay/wire/selective_messages.hpp"

#include <optional>

namespace boato::wire {

// Empty unless the body of the frame is a batch.
[[nodiscard]] inline std::optional<TopicTag> topic_of_batch_frame(Bytes envelope) {
  std::optional<TopicTag> topic;
  const auto read = [&](auto message) {
    if (decode(envelope, message)) topic = message.topic;
    return topic.has_value();
  };
  static_cast<void>(read(Cast{}) || read(CastTo{}) || read(Repair{}) || read(PastGive{}));
  return topic;
}

}  // namespace boato::wire
