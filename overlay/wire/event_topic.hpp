// SPDX-License-Identifier: Apache-2.0
// Topics of one domain travel in one topic, the one that names the domain. Which of them an event is of
// stands among its extras (id 6) and is signed with them; its flags say that it is there, so that others need
// not look. Knows nothing of what topics there are.
#pragma once

#include "overlay/wire/attributes.hpp"
#include "overlay/wire/batch.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace boato::wire {

// The life of a name under a prefix topic, which has no record.
inline constexpr std::uint64_t life_under_prefix = 0xffff'ffff;

struct EventTopic {
  std::string_view name;   // empty: the one it travels in
  std::uint64_t life = 0;  // as of the directory's record: another topic may have had the name before
};

// Extras that are malformed name none: no receiver takes such an event.
[[nodiscard]] EventTopic topic_of(const EventView& event);

// The key under which replicas keep the last value of each: topics of one domain may use the same.
// Empty if they keep none. A name under a prefix topic has a last value even without a key.
[[nodiscard]] std::string value_key(const EventExt& ext);

}  // namespace boato::wire
