// SPDX-License-Identifier: Apache-2.0
#include "overlay/wire/event_topic.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/wire/target.hpp"

namespace boato::wire {

EventTopic topic_of(const EventView& event) {
  EventExt ext;
  if ((event.flags & event_with_topic) == 0 || !decode_ext(event.ext, ext)) return {};
  return {ext.topic, ext.topic_life};
}

std::string value_key(const EventExt& ext) {
  std::string key{text(ext.key)};
  if (ext.topic.empty() || (key.empty() && ext.topic_life != life_under_prefix)) return key;
  return std::string{ext.topic} + '\n' + key;  // which no topic's name has
}

}  // namespace boato::wire
