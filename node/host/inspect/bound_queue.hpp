// SPDX-License-Identifier: Apache-2.0
// Finds the queue behind a durable cursor, so that operators see its name instead of its tag.
#pragma once

#include "node/engine/queues/binding.hpp"
#include "overlay/base/system_topics.hpp"
#include "overlay/membership/directory.hpp"

#include <charconv>
#include <string>
#include <string_view>

namespace boato {

// Returns the name of the queue whose binding owns the cursor, or nothing. In a domain, the name of a cursor
// begins with its topic.
[[nodiscard]] inline std::string bound_queue_of(const Directory& directory, std::string_view cursor) {
  const std::string_view digits = cursor.substr(cursor.rfind('-') + 1);
  std::uint64_t tag = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), tag);
  const TopicRecord* log = directory.find(TopicTag{tag});
  if (!log || !log->name.starts_with(queue_topics) || !cursor.ends_with(binding_cursor(log->tag))) return {};
  return log->name.substr(queue_topics.size());
}

}  // namespace boato
